# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module cluster_verify."""

from __future__ import annotations

import time
from pathlib import Path
from typing import Any

from .._core import clock, paths
from .._core.errors import KubeopsError
from .._core.finding import Finding, table
from .._core.module_call import Call
from .._health.verify import argspec, judge, probe
from .._health.verify.model import Expected, Node, Observed
from .._kube.api import ApiClient, admin

POLL_SECONDS = 1.0
OPTIONS: dict[str, Any] = {
    "nodes": {**argspec.NODES, "required": True},
    "version": {"type": "str", "default": ""},
    "endpoint": {"type": "str", "default": ""},
    "api_port": {"type": "int", "default": 6443},
    "stacked_etcd": {"type": "bool", "default": True},
    "dns": {"type": "bool", "default": True},
    "pod_network": {"type": "bool", "default": True},
    "node_ranges": {"type": "bool"},
    "whole": {"type": "bool", "default": True},
    "network": {"type": "str", "default": ""},
    "timeout": {"type": "int", "default": 180},
}


def expected(params: dict[str, Any]) -> Expected:
    """Build the expected cluster state from the module's options."""
    version = params["version"].lstrip("v")
    return Expected(
        nodes=tuple(Node(**node) for node in params["nodes"]),
        version=f"v{version}" if version else "",
        endpoint=params["endpoint"],
        api_port=params["api_port"],
        stacked_etcd=params["stacked_etcd"],
        dns=params["dns"],
        pod_network=params["pod_network"],
        node_ranges=params["node_ranges"],
        whole=params["whole"],
    )


def settled(client: ApiClient, wanted: Expected, timeout: float) -> tuple[Observed, list[Finding]]:
    """Observe until no error is left or the time is up."""
    deadline = clock.monotonic() + timeout
    while True:
        late = clock.monotonic() >= deadline
        try:
            observed = probe.observe(client, wanted)
            findings = judge.judge(wanted, observed)
            if late or not judge.errors(findings):
                return observed, findings
        except KubeopsError:  # an API server that has just started may not respond, or lack its RBAC roles
            if late:
                raise
        time.sleep(POLL_SECONDS)


def run(module: Call) -> dict[str, Any]:
    """Observe and judge."""
    if module.check_mode and not Path(paths.ADMIN_CONF).exists():
        return {"changed": False, "findings": [], "unverified": [], "awaits_network": False, "dns_address": ""}
    wanted = expected(module.params)
    with admin() as client:
        timeout = 0 if module.check_mode else module.params["timeout"]
        observed, findings = settled(client, wanted, timeout)
    if judge.errors(findings) and not module.check_mode:
        raise judge.error(findings, "The cluster is unhealthy or differs from the inventory")
    return {
        "changed": False,
        "findings": [finding.as_dict() for finding in findings],
        "unverified": judge.unverified(wanted, observed, module.params["network"]),
        "awaits_network": judge.awaits_network(wanted, observed),
        "dns_address": observed.dns_address,
        "warnings": [table([finding]) for finding in findings],
    }
