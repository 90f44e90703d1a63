# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a cluster gets the controller that enforces NetworkPolicies, which flannel and bridge do not."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ....module_utils._core import files
from ....module_utils._core.errors import Refusal
from ....module_utils._host.bundle import manifest
from ....module_utils._network.cni import policies, policy_manifest
from ..._inventory.cluster_nodes import node_names
from ..._inventory.model import listed_networks
from ..._inventory.schema import EXTRA_SERVICE_SUBNETS
from ..._run.host import Host, named
from ..._run.inputs import Result
from ..._run.step import RoleStep, Steps, cluster_step, cluster_step_on_demand
from . import cluster

VARIABLE = "kubeops_network_policies"


def _chosen(host: Host) -> bool | None:
    return None if host.get(VARIABLE) is None else host.yes(VARIABLE)


def _state(host: Host) -> str:
    """The module's state; empty if this run leaves the controller as it is."""
    chosen, plugin = _chosen(host), host["kubeops_cni"]
    if host.joining is not None or not cluster.has_control_plane(host):
        return ""
    if chosen is None:
        return "auto" if plugin == "flannel" else ""
    if not chosen:
        return "absent"
    return "" if plugin in policies.ENFORCING else "present"


def _nodes(host: Host) -> list[str]:
    return node_names(cluster.linux(host, cluster.in_run(host)), host.hostvars)


def controller(host: Host) -> dict[str, Any] | None:
    """Applied before the pod network, so that an interrupted creation is still recognized as a new cluster."""
    state = _state(host)
    if state in ("", "absent"):
        return {"state": state, "nodes": _nodes(host)} if state else None
    subnets = [subnet.strip() for subnet in host["kubeops_service_subnet"].split(",")]
    flags = host.get("kubeops_api_server_extra_args") or {}
    return {
        "state": state,
        "image": host["cni_policy_image"],
        "service_subnets": [*subnets, *sorted(map(str, listed_networks(host.get(EXTRA_SERVICE_SUBNETS))))],
        "node_ports": str(flags.get("service-node-port-range") or policy_manifest.NODE_PORTS),
    }


def unused_rules(host: Host) -> dict[str, Any] | None:
    """A node's rules if the cluster is to have no controller. The restore of an older backup also leaves some."""
    without = _chosen(host) is None and host.live.get("networks") and host.live.get("network_policies") is False
    return {"state": "cleaned"} if without or _state(host) == "absent" else None


def check_bundle(host: Host) -> None:
    """Raise a Refusal if the nodes get the pod network from a bundle that lacks the controller's image."""
    due = _state(host) == "present" or (_state(host) == "auto" and not host.live.get("networks"))
    if not due or host.get("kubeops_package_source") != "bundle":
        return
    index = files.read_text(str(Path(host["kubeops_bundle"]).expanduser() / "manifest.json"))
    images = [file.name for file in manifest.parse(index) if file.kind == "image"] if index else []
    offline = any("/flannel:" in image or host["kubeops_cni"] == "bridge" for image in images)
    if offline and host["cni_policy_image"] == policy_manifest.IMAGE and policy_manifest.IMAGE not in images:
        raise Refusal(
            f"The bundle {host['kubeops_bundle']} lacks the image that enforces NetworkPolicies",
            policy_manifest.IMAGE,
            f"run build_bundle again with this inventory, or set {VARIABLE} to false to ignore NetworkPolicies",
            rule="bundle.network_policies",
        )


def bundled_images(host: Host) -> list[str]:
    """What build_bundle adds: the image goes with flannel's manifest, unless the variable is set."""
    networks = host.get("bundle_cni", host.setting("kubeops_cni"))
    if host.get("bundle_manifests") is not None:
        networks = [entry.get("name") for entry in host["bundle_manifests"]]
    wanted = "flannel" in named(networks) if _chosen(host) is None else _chosen(host)
    return [policy_manifest.IMAGE] if wanted else []


def verification(host: Host, *, started: Result) -> dict[str, Any] | None:
    """started: the result of verify_pods; empty without test pods. Without the controller, nothing is tested."""
    if not (host.live.get("network_policies") or _state(host) in ("auto", "present")):
        return None
    nodes = _nodes(host)
    return {
        "state": "verified",
        "nodes": nodes,
        "servers": [pod for pod in started.get("pods", ()) if pod["node"] in nodes],
        "clients": started.get("clients", []),
        "timeout": host["cluster_verify_timeout"],
    }


STEPS: Steps = {
    "network_policies": cluster_step("cni", "network_policies", controller),
    "network_policy_rules": RoleStep("cni", "network_policies", unused_rules),
    "verify_network_policies": cluster_step_on_demand("cluster_verify", "network_policies", verification),
}
