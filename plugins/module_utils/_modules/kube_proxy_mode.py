# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module kube_proxy_mode."""

from __future__ import annotations

from typing import Any

from .._core.module_call import Call
from .._kube import daemon_set
from .._kube.api import ApiClient, admin, object_path
from .._kube.daemon_set import DaemonSet
from .._network import proxy_mode
from .._network.cni import calico, calico_kubespray, calico_probe

OPTIONS: dict[str, Any] = {
    "mode": {"type": "str", "required": True, "choices": list(proxy_mode.MODES)},
    "state": {"type": "str", "choices": ["planned", "switched", "finished"], "default": "planned"},
    "node": {"type": "str", "default": ""},
    "configuration": {"type": "str", "default": ""},
    "timeout": {"type": "int", "default": 180},
}


def run(module: Call) -> dict[str, Any]:
    """Plan the change, switch one node, or finish."""
    params = module.params
    with admin() as api:
        api.require_healthy()
        seen = proxy_mode.observe(api)
        if seen is None:
            return {"changed": False, "plan": []}
        planned = proxy_mode.plan(seen, params["mode"])
        if params["state"] == "planned":
            is_new = params["mode"] == "nftables" != seen.stored
            if is_new and (network := calico_probe.live(api, proxy_mode.NAMESPACE)):
                calico_kubespray.require_nftables(network, calico_probe.custom(api, "felixconfigurations"))
            return {**planned.as_result(), **(_rollout(api, seen, params["mode"]) if planned.changed else {})}
        if params["state"] == "finished":
            due = bool(seen.paused or seen.temporary) and seen.stored == params["mode"]
            if due and not module.check_mode:
                proxy_mode.finish(api, seen, params["timeout"])
            return {"changed": due}
        if not module.check_mode:
            proxy_mode.select(api, seen, params["mode"], params["configuration"], params["node"])
            # A pod from an interrupted run has the current template, but may have read an earlier configuration.
            proxy = DaemonSet(api, proxy_mode.NAMESPACE, proxy_mode.NAME)
            proxy.replace(params["node"], params["timeout"], always=True)
        return {"changed": True}


def _rollout(api: ApiClient, seen: proxy_mode.Observed, mode: str) -> dict[str, Any]:
    last = daemon_set.last_node(seen.daemon_set)
    nodes, skipped = daemon_set.in_order(proxy_mode.outdated(seen, mode), last, api.items(object_path("nodes", "")))
    service = (api.get(object_path("services", "kubernetes", "default")) or {}).get("spec", {})
    agents = api.items(f"{object_path('daemonsets', '', group='apps/v1')}?fieldSelector=metadata.name%3D{calico.NODE}")
    rollout = {
        "nodes": nodes,
        "skipped": skipped,
        "last": last,
        "modes": seen.modes,
        "stored": seen.stored,
        "configuration": seen.data.get(proxy_mode.CONFIG, ""),
        "api_address": service.get("clusterIP", ""),
        "calico": bool(agents),
    }
    return {"rollout": rollout}
