# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificate report for all hosts, and requested certificates that no control plane has."""

from __future__ import annotations

from typing import Any

from ....module_utils._core.finding import some
from ..._run.host import WINDOWS, Host, unique
from ..._run.inputs import PerHost
from ..._run.output_path import as_json
from ..._run.run_result import reported
from . import table


def checked(host: Host, *, results: PerHost) -> dict[str, Any]:
    """The results of cert_check on all hosts: the full report, and its data without the printed table."""
    hosts = [name for group in ("control_plane", "workers", WINDOWS, "etcd") for name in host.group(group)]
    took_part, fail_on = host["ansible_play_hosts_all"], host["check_certificates_fail_on"]
    data = table.report(hosts, took_part, {name: results[name] for name in hosts}, fail_on)
    report = {**data, "table": table.table(data)}
    outcome = reported(
        "certificates",
        cluster=str(host.setting("kubeops_cluster_name")),
        verdict=report["verdict"],
        due=len(report["due"]),
        first_end=min(
            (row["certificate"]["not_after"] for row in report["certificates"] if row["certificate"]), default=""
        ),
        not_checked=[*report["not_checked"], *report["left_out"]],
        file=host["check_certificates_dest"],
    )
    lines = report["table"] if host.get("ansible_verbosity") else table.summary(report)
    shown = {"lines": lines, "failure": some(report["due"], 5)}
    return {
        "report": report,
        "data": data,
        **shown,
        "written": {host["check_certificates_dest"]: as_json(data)},
        **outcome,
    }


def _nowhere(host: Host, results: PerHost) -> list[str]:
    """The requested names that no control plane has, once all have responded."""
    if host.name != host["ansible_play_hosts"][-1]:
        return []
    answers = [results[name]["named"] for name in host["ansible_play_hosts"]]
    found = {name for named in answers for name, here in named.items() if here}
    return [name for name in unique(*map(list, answers)) if name not in found]


def renewed(host: Host, *, results: PerHost) -> dict[str, Any]:
    """The requested kubeconfigs (by path) and certificates that were not found.

    copied: whether to update the controller's admin.conf now. A rolling renewal updates it after each control plane,
    because the next one may be unreachable. A simultaneous renewal updates it at the end.
    """
    missing = [] if host["renew_certificates_restore"] else _nowhere(host, results)
    return {
        "copied": bool(host["renew_certificates_kubeconfig_dest"]) and host.name == host["ansible_play_batch"][-1],
        "kubeconfigs": [name for name in missing if name.startswith("/")],
        "certificates": [name for name in missing if not name.startswith("/")],
    }


def requested(host: Host, *, results: PerHost) -> dict[str, list[str]]:
    """Requested certificates for which no node generated a CSR."""
    return {"certificates": _nowhere(host, results) if host["external_ca_state"] == "requested" else []}
