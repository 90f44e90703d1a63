# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module node_verify."""

from __future__ import annotations

import time
from concurrent.futures.thread import BrokenThreadPool
from pathlib import Path
from typing import Any

from .._core import clock, paths
from .._core.finding import Finding
from .._core.module_call import Call
from .._health.verify import judge, local
from .._health.verify import paths as pod_paths
from .._health.verify.model import Node

POLL_SECONDS = 1.0
POD_OPTIONS = {
    "name": {"type": "str", "required": True},
    "node": {"type": "str", "required": True},
    "address": {"type": "str", "required": True},
}
OPTIONS: dict[str, Any] = {
    "node_name": {"type": "str", "required": True},
    "pods": {"type": "list", "elements": "dict", "default": [], "options": POD_OPTIONS},
    "peers": {"type": "int", "default": 10},
    "pod_to_pod": {"type": "bool", "default": False},
    "egress": {"type": "list", "elements": "str", "default": []},
    "dns_address": {"type": "str", "default": ""},
    "dns_name": {"type": "str", "default": "kubernetes.default.svc.cluster.local"},
    "timeout": {"type": "int", "default": 30},
}


def find(params: dict[str, Any]) -> list[Finding]:
    """All findings on this node."""
    node = Node(params["node_name"], "")
    findings = [
        *local.components(node, local.health_urls()),
        *local.reach(node, local.neighbours(node.name, params["pods"], params["peers"])),
        *from_pod(node, params),
    ]
    if params["dns_address"]:
        findings += local.resolve(node, params["dns_address"], params["dns_name"])
    return findings


def from_pod(node: Node, params: dict[str, Any]) -> list[Finding]:
    """Traffic from the network namespace of this node's test pod, which a firewall treats differently."""
    own = next((pod for pod in params["pods"] if pod["node"] == node.name), None)
    process = pod_paths.owner(own["address"]) if own and (params["egress"] or params["pod_to_pod"]) else None
    if process is None:
        return []  # no test pod, or one in a sandbox with its own kernel
    peers = local.neighbours(node.name, params["pods"], params["peers"]) if params["pod_to_pod"] else []
    try:
        return [*local.egress(node, params["egress"], process), *local.reach(node, peers, process)]
    except BrokenThreadPool:
        fix = "run the playbook again"
        return [judge.finding("pod_not_ready", node, "the test pod on this node exited during the test", fix)]


def run(module: Call) -> dict[str, Any]:
    """Observe and judge."""
    if module.check_mode and not Path(paths.KUBELET_CONF).exists():
        return {"changed": False, "findings": []}
    deadline = clock.monotonic() + (0 if module.check_mode else module.params["timeout"])
    findings = find(module.params)
    while findings and clock.monotonic() < deadline:
        time.sleep(POLL_SECONDS)
        findings = find(module.params)
    if findings and not module.check_mode:
        raise judge.error(findings, "The node is not healthy")
    return {"changed": False, "findings": [finding.as_dict() for finding in findings]}
