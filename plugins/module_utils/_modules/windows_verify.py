# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Body of the module windows_verify."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

from .._core import clock, paths
from .._core.errors import KubeopsError
from .._core.finding import ERROR, Finding, table
from .._core.module_call import Call
from .._health.verify import model, pods
from .._health.windows import network, workload
from .._health.windows.network import Check, Expected, Observed
from .._kube.api import ApiClient, admin, object_path

POLL_SECONDS = 2.0
# With test pods, the nodes are expected to work already, and a report is wanted soon.
BEFORE_TEST_SECONDS = 60
OPTIONS: dict[str, Any] = {
    "nodes": {"type": "list", "elements": "str", "required": True},
    "pod_network": {"type": "bool", "default": True},
    "upgraded_to": {"type": "str", "default": ""},
    "network": {"type": "str", "default": ""},
    "timeout": {"type": "int", "default": 600},
    "test_pods": {
        "type": "dict",
        "options": {
            "image": {"type": "str", "default": ""},
            "server_image": {"type": "str", "required": True},
            "dns_domain": {"type": "str", "default": ""},
        },
    },
}


def observe(client: ApiClient) -> Observed:
    """Read the Windows Nodes and their network pods."""
    nodes = client.items(f"{object_path('nodes', '')}?labelSelector=kubernetes.io/os%3Dwindows")
    found = {
        name: client.items(f"{object_path('pods', '', namespace)}?labelSelector=app%3D{name}")
        for name, namespace in network.DAEMON_SETS.items()
        if client.get(object_path("daemonsets", name, namespace, "apps/v1"))
    }
    return Observed({node["metadata"]["name"]: node for node in nodes}, found, clock.now())


def wait(client: ApiClient, expected: Expected, timeout: float) -> Observed:
    """Observe until all checks pass or the time is up."""

    def done(observed: Observed) -> bool:
        return network.hopeless(expected, observed) or all(check.passed for check in network.checks(expected, observed))

    return clock.watch(lambda: observe(client), done, timeout, POLL_SECONDS)


def verify(client: ApiClient, params: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Run the checks. Raises KubeopsError if one fails, except in check mode."""
    expected = Expected(params["nodes"], params["pod_network"])
    if params["upgraded_to"]:
        expected = replace(expected, version=f"v{params['upgraded_to'].lstrip('v')}", not_before=clock.now())
    timeout = min(params["timeout"], BEFORE_TEST_SECONDS) if params["test_pods"] else params["timeout"]
    observed = wait(client, expected, 0 if check_mode else timeout)
    checks = list(network.checks(expected, observed))
    if params["test_pods"] and not check_mode:
        checks += _test(client, params, observed, checks)
    findings = [
        Finding("windows_not_ready", ERROR, check.detail, check.fix, (check.node,)) for check in checks if check.fix
    ]
    result = {"checks": [asdict(check) for check in checks], "findings": [finding.as_dict() for finding in findings]}
    if findings and not check_mode:
        raise KubeopsError(f"Windows nodes failed their checks:\n{table(findings)}", details=result)
    recorded = {name: model.node_from_api(node).verified_network for name, node in observed.nodes.items()}
    unverified = [name for name in expected.nodes if params["network"] not in ("", recorded.get(name))]
    if not check_mode:
        pods.remember(client, [model.Node(name, "") for name in unverified], params["network"])
    return {"changed": False, **result, "unverified": unverified if check_mode else []}


def _test(client: ApiClient, params: dict[str, Any], observed: Observed, checks: Sequence[Check]) -> list[Check]:
    """Run test pods on the nodes that have passed so far."""
    failed = {check.node for check in checks if not check.passed}
    names = [name for name in params["nodes"] if name not in failed]
    if not names:
        return []
    settings = workload.Settings(**params["test_pods"])
    try:
        return workload.run(client, [observed.nodes[name] for name in names], settings, params["timeout"])
    except KubeopsError as error:
        return [Check(name, "test pod", f"{error.what}: {error.seen}", error.fix or "run again") for name in names]


def run(module: Call) -> dict[str, Any]:
    """Verify through this control plane's API server."""
    if module.check_mode and not Path(paths.ADMIN_CONF).exists():
        return {"changed": False, "checks": [], "findings": [], "unverified": []}
    with admin() as client:
        client.require_healthy()
        return verify(client, module.params, module.check_mode)
