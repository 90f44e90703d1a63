# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module cni_bridge."""

from __future__ import annotations

from typing import Any

from .._core.errors import KubeopsError
from .._core.files import read_text
from .._core.module_call import Call
from .._core.plan import Plan
from .._core.runner import Runner
from .._network.cni import bridge, node, plan

PLUGIN_DIRECTORIES = ["/opt/cni/bin", "/usr/lib/cni", "/usr/libexec/cni"]
NODE_OPTIONS = {
    "name": {"type": "str", "required": True},
    "addresses": {"type": "list", "elements": "str", "required": True},
    "pod_cidrs": {"type": "list", "elements": "str", "default": []},
}
OPTIONS: dict[str, Any] = {
    "node_name": {"type": "str", "required": True},
    "nodes": {"type": "list", "elements": "dict", "required": True, "options": NODE_OPTIONS},
    "mtu": {"type": "int", "default": 0},
    "only_routes": {"type": "bool", "default": False},
}


def require_plugins(directories: list[str]) -> None:
    """Refuse a configuration whose plugins are not installed."""
    missing = node.missing_plugins(directories)
    if missing:
        raise KubeopsError(
            f"CNI plugins are missing on this node: {', '.join(missing)}",
            seen=f"searched in {', '.join(directories)}",
            fix="run the kubernetes_packages role, which installs them",
        )


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, act, verify."""
    params, runner = module.params, Runner(module)
    nodes = [
        bridge.Node(entry["name"], tuple(entry["addresses"]), tuple(entry["pod_cidrs"])) for entry in params["nodes"]
    ]
    if module.check_mode and params["node_name"] not in {node.name for node in nodes}:
        return plan.WITHOUT_CLUSTER.as_result()
    own = bridge.find(params["node_name"], nodes)
    routes = bridge.routes(own.name, nodes)
    # Write the CNI configuration last: once it exists, the kubelet reports the node as Ready.
    contents = {
        bridge.ROUTES: bridge.routes_file(routes),
        bridge.UNIT: bridge.unit(runner.which("ip") or "/sbin/ip"),
        **({} if params["only_routes"] else {bridge.CONFLIST: bridge.conflist(own, params["mtu"])}),
    }
    if params["only_routes"] and bridge.only_lacks_retry(read_text(bridge.UNIT), contents[bridge.UNIT]):
        del contents[bridge.UNIT]

    def observed_plan() -> Plan:
        return plan.make(contents, routes, node.observe(runner, contents))

    decided = observed_plan()
    if decided.changed and not module.check_mode:
        require_plugins(PLUGIN_DIRECTORIES)
        node.carry_out(runner, decided, contents)
        left = observed_plan()
        if left.changed:
            raise KubeopsError(
                "the bridge configuration or the routes still differ after they were set",
                seen=str(left.as_result()["plan"]),
                fix="check whether a network manager on this node removes the routes, then run again",
            )
    return decided.as_result()
