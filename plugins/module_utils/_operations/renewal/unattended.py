# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificate renewal that the systemd timer runs on control plane and etcd hosts, without a controller.

The API server and etcd reload their certificates, so this node need not leave the load balancers.

Settings are a JSON object:

    renew: dict             options of cert_renew; only on a control plane node.
    etcd_valid_for: str     validity of the certificates of the group etcd; only if that group has hosts.
    check: dict             options of cert_check, for the metrics.
    old_copies: dict        retention of old keys and data, which it removes when they expire.
    metric_directory: str   of the textfile collector; empty for no metrics.
    labels: dict            of the metrics.
"""

from __future__ import annotations

import json
import os
import signal
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..._core import clock, duration, files, paths
from ..._core.errors import KubeopsError, Refusal
from ..._core.runner import Programs, Runner
from ..._kube import api
from ..._kubeadm import journal, node_lock
from ..._kubeadm.local_health import API_SERVER, ETCD
from ..._pki import check, issue, metrics
from ..old_copies import act as old_copies
from . import approver, etcd_exchange, procedure, renewal
from .etcd_exchange import API_SERVER_CLIENT as ETCD_CLIENT

JOB = "the certificate renewal timer"
LOCK_SECONDS = 900.0
APPROVE = "--approve-kubelets"
# A node that is stopped, being restored or being removed. Whatever finishes that checks the certificates.
NOT_NOW = ("not_a_control_plane", "manifest_missing")


def renew(options: dict[str, Any]) -> list[str]:
    """Renew what is due, and return lines for the journal. The cluster lock is taken only if something is due."""
    runner = Runner(Programs())
    # As Ansible does for the module's option. Unlike Path.expanduser, it accepts a user that this node does not have.
    options = {**options, "kubeconfigs": list(map(os.path.expanduser, options["kubeconfigs"]))}

    def planned() -> dict[str, Any]:
        return procedure.ensure(runner, {**options, "api_required": False}, check_mode=True)

    try:
        result = planned()
    except Refusal as refusal:
        if refusal.rule not in NOT_NOW:
            raise
        return [f"skipped: {refusal.what}"]
    # Exists while the timer's own renewal may lack restarts. A reboot makes them, and removes it.
    begun = Path(paths.RUN, "renewal-begun")
    remaining = begun.exists() and bool(result["plan"] or result["static_pods"])
    due = remaining or any(step["action"] == renewal.RENEW for step in result["plan"])
    acts = due or result["changed"]
    stale = [] if acts else [f"run renew_certificates to {line}" for line in result["static_pods"]]
    if acts:
        try:
            # Restarts alone may be those of a running playbook. Waiting for its lock could get the next one refused.
            with api.admin() as client, node_lock.held(client, JOB, LOCK_SECONDS if due else 0):
                refuse_disruption(planned()["plan"], journal.unfinished())
                begun.touch()
                result = procedure.ensure(runner, options)
        except Refusal as refusal:
            if due or refusal.rule != node_lock.RULE:
                raise
            return [f"skipped: {refusal.what}"]
    begun.unlink(missing_ok=True)
    steps = [f"{step['action']} {step['target']}: {step['reason']}" for step in result["plan"]]
    return [*(steps or ["no certificate is due"]), *result["warnings"], *stale]


def refuse_disruption(steps: Sequence[Mapping[str, str]], unfinished: Mapping[str, str]) -> None:
    """Leave to an operator what clients would notice, and nodes that kubeadm did not finish (pure)."""
    fix = "run the playbook renew_certificates"
    if unfinished:
        raise Refusal(f"kubeadm {unfinished['operation']} did not finish on this node", fix=f"finish it, or {fix}")
    for step in steps:
        if step["action"] == renewal.RESTART and step["target"] in (API_SERVER, ETCD):
            raise Refusal(f"the timer does not restart {step['target']}", step["reason"], fix)


def refuse_expiring_etcd_client(renew_before: str) -> None:
    """Fail while the client certificate for an externally managed etcd is due."""
    certificate = files.read_bytes(ETCD_CLIENT)
    if not certificate or ETCD_CLIENT not in (files.read_text(api.API_SERVER_MANIFEST) or ""):
        return
    begin, end = issue.validity(certificate)
    if end - clock.now() <= min(duration.parse(renew_before, "renew_before"), (end - begin) / 3):
        raise Refusal(
            "the timer cannot renew the client certificate for an externally managed etcd",
            f"{ETCD_CLIENT} expires on {end:%Y-%m-%d}",
            "replace the files in kubeops_external_etcd, and run create_cluster",
        )


def _renew_for_etcd(settings: Mapping[str, Any]) -> Iterable[str]:
    if "etcd_valid_for" in settings:
        return etcd_exchange.renew(duration.parse(settings["etcd_valid_for"], "etcd_certificate_valid_for"))
    refuse_expiring_etcd_client(settings["renew"]["renew_before"])
    return ()


def report(settings: Mapping[str, Any]) -> None:
    """Write the same metrics as check_certificates."""
    if settings["metric_directory"]:
        now = clock.now()
        text = metrics.metrics(check.check(settings["check"], now)["certificates"], now.timestamp(), settings["labels"])
        Path(settings["metric_directory"]).mkdir(parents=True, exist_ok=True)
        files.write_atomic(f"{settings['metric_directory']}/{metrics.FILE}", text)


def _terminate(number: int, _frame: object) -> None:
    """Unwind, so that the locks are released."""
    raise SystemExit(128 + number)


def _succeeds(job: Callable[[], Iterable[str] | None]) -> bool:
    """Log the job's lines at once, because the next job may hang."""
    try:
        for line in job() or ():
            sys.stdout.write(f"{line}\n")
            sys.stdout.flush()
    except (KubeopsError, OSError) as error:
        sys.stderr.write(f"certificate renewal failed: {error}\n")
        return False
    return True


def main(arguments: Sequence[str]) -> int:
    """Entry point: the settings' path, or APPROVE. A job that fails stops no other: the alerts need the metrics."""
    signal.signal(signal.SIGTERM, _terminate)
    if arguments[0] == APPROVE:
        approver.serve()
    settings: dict[str, Any] = {}
    if not _succeeds(lambda: settings.update(json.loads(Path(arguments[0]).read_text(encoding="utf-8")))):
        return 1
    results = [
        _succeeds(lambda: _renew_for_etcd(settings)),
        _succeeds(lambda: renew(settings["renew"]) if "renew" in settings else ()),
        _succeeds(lambda: report(settings)),
        _succeeds(lambda: old_copies.on_timer(settings["old_copies"]).splitlines() if "old_copies" in settings else ()),
    ]
    return 0 if all(results) else 1
