# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The probe as a transient systemd unit of a control plane."""

from __future__ import annotations

import json
import operator
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError, Refusal
from ..._core.ip import bracket
from ..._core.runner import Runner
from ..._kube import kubeconfig
from ..._kube.api import ApiClient, admin, object_path
from . import judge, program

UNIT = "kubeops-api-probe.service"
PROGRAM = f"{paths.RUN}/api_probe.py"
IDENTITY = f"{paths.RUN}/api-probe.pem"
# Survives a reboot of the node.
ACCOUNT = f"{paths.STATE}/api-probe.json"
LEASE = object_path("leases", program.NAME, "kube-system", "coordination.k8s.io/v1")
SERVICE = object_path("services", "kubernetes", "default")
START_SECONDS = 60.0
POLL_SECONDS = 0.5


def active(runner: Runner) -> bool:
    """Whether the probe is running."""
    return runner.run(["systemctl", "is-active", "--quiet", UNIT], check=False, timeout=30).rc == 0


def forget(runner: Runner) -> None:
    """Stop an earlier probe and delete its statistics."""
    runner.run(["systemctl", "stop", UNIT], check=False, timeout=60)  # the unit may not exist
    files.remove(ACCOUNT)


def start(runner: Runner, source: str, python: str, server: str, hours: int, urls: Sequence[str] = ()) -> None:
    """Start the probe, or resume it with the URLs that it had; raises KubeopsError if no request succeeds."""
    Path(ACCOUNT).parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with admin() as api:
        take_identity()
        files.write_atomic(PROGRAM, source, mode=0o644)
        server = server or api.url.partition("//")[2]
        if not Path(ACCOUNT).exists():
            now = program.timestamp()
            targets = [program.Target(now, address=url) for url in dict.fromkeys(urls)]
            program.write(ACCOUNT, program.Accounts(now, service=service(api), urls=targets))
    before = judge.answered(account())
    command = [python, "-I", PROGRAM, "--server", server, "--ca", paths.CA_CERT]
    command += ["--identity", IDENTITY, "--account", ACCOUNT]
    limit = f"--property=RuntimeMaxSec={hours}h"
    runner.run(["systemd-run", "--quiet", "--collect", f"--unit={UNIT}", limit, "--", *command], timeout=60)
    _wait_for_answer(runner, server, before)


def service(api: ApiClient) -> program.Target:
    """The address at which pods reach the API, or why it is unknown."""
    now = program.timestamp()
    try:
        spec = (api.get(SERVICE) or {}).get("spec")
    except KubeopsError as error:
        return program.Target(now, unmeasured=f"its address could not be read ({error.what})")
    if not spec:
        return program.Target(now, unmeasured="it does not exist")
    host = bracket(spec["clusterIP"])
    return program.Target(now, address=f"{host}:{spec['ports'][0]['port']}", unmeasured="it had not responded yet")


def require_responding(urls: Sequence[str], seconds: float = 0.0) -> None:
    """Raise Refusal unless all URLs respond within this time."""

    def failures() -> list[str]:
        with ThreadPoolExecutor() as pool:
            return [f"{url}: {why}" for url, why in zip(urls, pool.map(program.fetch, urls)) if why]

    if failed := clock.watch(failures, operator.not_, seconds):
        raise Refusal(
            "a URL of upgrade_cluster_urls fails already, so no node is started",
            seen="; ".join(failed),
            fix="repair the application, or correct or remove the URL. This control plane node must reach it without "
            "a proxy, trust its certificate, and get a status of 2xx",
            rule="urls.responding",
        )


def await_urls(budget: int) -> None:
    """While a URL fails, wait until it recovers or has spent its budget."""
    seconds = budget / program.URL_RATE + judge.STALE_SECONDS
    clock.watch(account, lambda seen: not judge.urls_undecided(seen, budget), seconds, POLL_SECONDS)


def take_identity() -> None:
    """Copy the current client certificate from admin.conf; the probe reads it for each connection."""
    identity = kubeconfig.identity(files.read_text(paths.ADMIN_CONF) or "", paths.ADMIN_CONF)
    files.write_atomic(IDENTITY, identity.pem, mode=0o600)


def _wait_for_answer(runner: Runner, server: str, before: int) -> None:
    deadline = clock.monotonic() + START_SECONDS
    while judge.answered(account()) <= before:
        alive = active(runner)
        if alive and clock.monotonic() < deadline:
            time.sleep(POLL_SECONDS)
            continue
        seen = _last_output(runner)
        runner.run(["systemctl", "stop", UNIT], check=False, timeout=60)  # it may have exited
        raise KubeopsError(
            f"the API test client on this control plane node gets no successful response from {server}",
            seen=seen,
            fix="check that the node can reach this endpoint, and that no admission policy rejects the Lease "
            "kube-system/kubeops-api-probe",
        )


def _last_output(runner: Runner) -> str:
    failures = account().get("failures")
    if failures:
        return str(failures[-1]["reason"])
    journal = ["journalctl", f"--unit={UNIT}", "--lines=3", "--output=cat", "--no-pager"]
    output = runner.run(journal, check=False, timeout=30).stdout.strip()  # empty on a node without a journal
    return output or "the probe has not sent a request yet"


def why_blind(runner: Runner) -> str:
    """Why the probe is not counting; empty if it is."""
    path = Path(ACCOUNT)
    age = max(0.0, time.time() - path.stat().st_mtime) if path.exists() else None
    return judge.why_blind(active(runner), age)


def account() -> dict[str, Any]:
    """The statistics so far; empty if there are none."""
    text = files.read_text(ACCOUNT)
    found = dict(json.loads(text)) if text else {}
    return found if found.get("requests") else {}


def stop(runner: Runner) -> None:
    """Stop the probe and remove its files and its Lease. The statistics are kept."""
    runner.run(["systemctl", "stop", UNIT], check=False, timeout=60)  # the unit may not exist
    for path in (IDENTITY, PROGRAM):
        Path(path).unlink(missing_ok=True)
    try:
        with admin() as api:
            api.delete(LEASE)
    except KubeopsError:
        pass  # a leftover Lease is harmless, and the statistics already show API failures
