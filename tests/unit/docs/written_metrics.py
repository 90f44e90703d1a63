# SPDX-License-Identifier: GPL-3.0-or-later
"""What the collection writes for the node exporter, and what Prometheus has of it after some days."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Any

from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import Finding
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import status
from ansible_collections.kubeops.cluster.plugins.module_utils._pki.metrics import metrics as certificate_metrics
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan import document
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.decide import Change
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check import document as checks
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check.model import Check, Measure

CLUSTER = "prod"
DAY = 86400
STEP = 900  # seconds between two scrapes
SAMPLE = re.compile(r"(?P<name>\w+)\{(?P<labels>.*)\} (?P<value>\S+)")


def _utc(seconds: float) -> str:
    return f"{datetime.fromtimestamp(seconds, timezone.utc):%Y-%m-%dT%H:%M:%S+00:00}"


def certificates(at: float, host: str, ends: float, verdict: str = "ok") -> dict[str, str]:
    """Files after a check of a host with one certificate."""
    row = {
        "name": "apiserver",
        "path": "/pki/apiserver.crt",
        "verdict": verdict,
        "certificate": {"not_after": _utc(ends)},
    }
    return {"certificates": certificate_metrics([row], at, {"cluster": CLUSTER, "host": host})}


def backup(at: float, *, proven: bool = True, quorum_lost: bool = False) -> dict[str, str]:
    """Files after a snapshot."""
    manifest: dict[str, Any] = {
        "cluster_name": CLUSTER, "taken_at": _utc(at), "size": 3_000_000, "duration_seconds": 0.8, "revision": 1301,
        "proof": {"restore_seconds": 2.5, "data_age_seconds": 4.1} if proven else None, "quorum_lost": quorum_lost,
    }  # fmt: skip
    return status.files("", manifest, success=proven)


def drift(at: float, changes: int) -> dict[str, str]:
    """Files after a comparison with the inventory, which found so many changes on cp1."""
    found = tuple(Change("worker", "cp1", f"change {number}", "it differs", 5) for number in range(changes))
    plan = document.Document("create_cluster", CLUSTER, _utc(at), ("cp1", "cp2"), found)
    return {"drift": document.metrics(plan, at)}


def regular_check(at: float, cpu_percent: float, *errors: Finding) -> dict[str, str]:
    """Files after a regular check, which measured this on cp1."""
    used = Measure("cpu_percent", "CPU", "%", "cp1", cpu_percent, 80)
    found = checks.Document(
        CLUSTER, _utc(at), 9.5, ("cp1",), (), (Check("resources", "Resources", "", errors, (used,)),)
    )
    return {"check": checks.metrics(found, at)}


def samples(text: str) -> dict[tuple[str, str], str]:
    """Name and labels to value."""
    return {(found["name"], found["labels"]): found["value"] for found in SAMPLE.finditer(text)}


def labels_of_metrics() -> dict[str, set[str]]:
    """Every metric of the collection, with the names of its labels."""
    texts = [*certificates(0, "cp1", DAY).values(), *backup(0).values(), *drift(0, 1).values()]
    texts += regular_check(0, 20).values()
    found = {name: labels for text in texts for name, labels in samples(text)}
    return {name: set(re.findall(r'(\w+)="', labels)) for name, labels in found.items()}


@dataclass
class History:
    """What the node exporter of every host showed, from the epoch on; a file that is written stays."""

    written: dict[tuple[str, str], dict[float, str]] = field(default_factory=dict)
    down: dict[str, tuple[float, float]] = field(default_factory=dict)

    def write(self, at: float, host: str, files: Mapping[str, str]) -> None:
        """The host wrote these files; one without text was removed."""
        for name, text in files.items():
            self.written.setdefault((host, name), {})[at] = text

    def series(self, until: float) -> list[dict[str, str]]:
        """input_series of promtool, with an entry for each scrape."""
        found: dict[str, dict[int, str]] = {}
        for (host, __), texts in self.written.items():
            from_, to = self.down.get(host, (until, until))
            for at, end in zip(sorted(texts), [*sorted(texts)[1:], until]):
                for (name, labels), value in samples(texts[at]).items():
                    values = found.setdefault(f'{name}{{instance="{host}:9100",{labels}}}', {})
                    times = range(-int(-at // STEP), -int(-end // STEP))
                    values.update({time: value for time in times if not from_ <= time * STEP < to})
        return [{"series": name, "values": _values(values, int(until // STEP))} for name, values in found.items()]


def _values(values: Mapping[int, str], until: int) -> str:
    return " ".join(values.get(step, "stale") for step in range(until))


def daily(days: int, first: float = 0.1) -> list[float]:
    """Times of something that runs every day, until that day."""
    return [(day + first) * DAY for day in range(days) if day + first < days]
