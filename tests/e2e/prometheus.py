# SPDX-License-Identifier: GPL-3.0-or-later
"""A real Prometheus on the controller, with the collection's alert rules."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

from tests.api_server import LOOPBACK
from tests.ports import free_port
from tools import prerequisites

from .cluster import REPO

RULES = REPO / "docs/monitoring/alerts.yml"
Query = Callable[[str], list[dict[str, str]]]


@contextmanager
def prometheus(directory: Path, jobs: Sequence[dict[str, Any]], address: str = "") -> Iterator[Query]:
    """Yield a function that waits for a query to have results, and returns their labels. address: HOST:PORT."""
    prerequisites.for_long_test("prometheus")
    every = {"scrape_interval": "3s", "evaluation_interval": "3s"}
    config = {"global": every, "rule_files": [str(RULES)], "scrape_configs": jobs}
    (directory / "prometheus.yml").write_text(json.dumps(config))
    address, log = address or f"{LOOPBACK}:{free_port()}", directory / "log"

    def query(expression: str) -> list[dict[str, str]]:
        url, deadline = f"http://{address}/api/v1/query?{urlencode({'query': expression})}", time.monotonic() + 90
        while time.monotonic() < deadline:
            with suppress(OSError), build_opener(ProxyHandler({})).open(url, timeout=10) as answer:  # while it starts
                if found := json.load(answer)["data"]["result"]:
                    return [one["metric"] for one in found]
            time.sleep(1)
        raise AssertionError(f"{expression} has no result\n{log.read_text()[-3000:]}")

    argv = ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}"]
    with (
        log.open("w") as output,
        subprocess.Popen([*argv, "--log.level=debug"], cwd=directory, stderr=output) as process,
    ):
        try:
            yield query
        finally:
            process.kill()


def job(name: str, targets: Sequence[str], **more: object) -> dict[str, Any]:
    return {"job_name": name, "static_configs": [{"targets": targets}], **more}
