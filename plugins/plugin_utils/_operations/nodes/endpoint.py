# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""New addresses of a live cluster; see playbooks/move_endpoint.yml and playbooks/change_address.yml."""

from __future__ import annotations

from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._network.cni.installed import MOVE_CILIUM
from ....module_utils._network.load_balancer.model import LOOPBACK
from ....module_utils._operations.endpoint.plan import OLD
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.model import parse_endpoint
from ..._plan.decide import Change
from ..._run import local_balancers
from ..._run.host import Host, unique
from ..._run.inputs import PerHost, Result
from ..._run.maintenance import Disruption, DryRun, of_plan
from ..._run.step import Steps, cluster_step_on_demand, on_demand
from ..create import firewall
from ..windows.linux_only import refuse_windows


def old(host: Host) -> list[str]:
    """Endpoints that clients may still use."""
    return [str(endpoint) for endpoint in host.get(OLD) or ()]


def stage(name: str, host: Host) -> dict[str, Any]:
    """The options that all stages share."""
    return {"stage": name, "endpoint": host["kubeops_endpoint"], "old_endpoints": old(host)}


def cluster(host: Host) -> dict[str, Any]:
    """Options of api_endpoint for the cluster-wide objects."""
    names = host.get("kubeops_api_server_extra_sans")
    return {**stage("cluster", host), **({} if names is None else {"names": names})}


def address(host: Host) -> dict[str, Any]:
    """Options of the module node_address."""
    others = [name for name in host.group("control_plane") if name != host.name]
    return {
        "addresses": cluster_nodes([host.name], host.hostvars)[0]["addresses"],
        "endpoint": host.get("kubeops_endpoint") or "",
        "others": [node["address"] for node in cluster_nodes(others, host.hostvars)],
    }


def address_disruption(_host: Host, dry_run: DryRun, *, planned: Result | None = None) -> Disruption | None:
    """The old address may be gone already, so the module applies the guard where it can."""
    return of_plan(planned or dry_run(), repair=True)


def balancer_changes(host: Host, *, planned: PerHost) -> dict[str, Any]:
    """What change_address does to the load balancers after the nodes have their new addresses."""
    moving = [name for name in host["ansible_play_hosts"] if planned[name].get("plan")]
    control_planes, dedicated = host.group("control_plane"), host.group("load_balancers")
    needed = len(control_planes) > 1 or dedicated or host.get("kubeops_vip")
    central = (dedicated or control_planes) if needed and host.setting("kubeops_load_balancer") == "haproxy" else []
    reason = f"new address of {some(moving)}"
    backends = central or local_balancers.hosts(host) if set(moving) & set(control_planes) else []
    changes = [Change("load_balancer", name, "update the backends", reason, 5, False) for name in backends]
    changes += firewall.planned(host, central if moving else [], reason)
    return {"changes": [change.as_dict() for change in changes]}


def refuse_malformed(host: Host) -> None:
    """Require a valid new endpoint and valid old ones."""
    refuse_windows(host, "move_endpoint")
    _require_loopback(host)
    for name, given in (("kubeops_endpoint", [host.get("kubeops_endpoint") or ""]), (OLD, old(host))):
        for endpoint in given:
            if parse_endpoint(str(endpoint)) is None:
                raise Refusal(
                    f"{name} must be in the form host:port",
                    repr(endpoint) if endpoint else "it is not set",
                    f"write it as 192.0.2.100:8443 in the inventory{'' if name != OLD else ', in a list'}",
                    rule="endpoint.malformed",
                )


def _require_loopback(host: Host) -> None:
    """A local load balancer can serve no other endpoint."""
    given = str(host.get("kubeops_endpoint") or "")
    address, port = parse_endpoint(given) or ("", 0)
    if local_balancers.in_use(host) and (address != LOOPBACK or port == int(host.setting("kubeops_api_port"))):
        raise Refusal(
            f"with a local load balancer, the new endpoint must be {LOOPBACK} with a port other than kubeops_api_port",
            f"kubeops_endpoint is {given!r}",
            f"write kubeops_endpoint: {LOOPBACK}:8443",
            rule="endpoint.not_local",
        )


def cilium_endpoints(host: Host, config_maps: PerHost) -> list[str]:
    """Those that Cilium's agents use instead of the Service kubernetes."""
    return unique(*(config_maps[name].get("cilium", ()) for name in host["ansible_play_hosts_all"]))


def cilium_behind(host: Host, config_maps: PerHost) -> list[str]:
    """Cilium's endpoints other than the new one."""
    new = parse_endpoint(str(host["kubeops_endpoint"]))
    return [endpoint for endpoint in cilium_endpoints(host, config_maps) if parse_endpoint(endpoint) != new]


def _old_proxy_pods(host: Host, config_maps: PerHost) -> list[str]:
    return unique(*(config_maps[name].get("old_proxy_pods", ()) for name in host["ansible_play_hosts_all"]))


def _is_api_server(host: Host, endpoint: str) -> bool:
    """Whether the endpoint works without a load balancer."""
    port, nodes = int(host.setting("kubeops_api_port")), cluster_nodes(host.group("control_plane"), host.hostvars)
    return parse_endpoint(endpoint) in [(node["address"], port) for node in nodes]


def refuse_dropping(host: Host, *, balancers: PerHost, config_maps: PerHost) -> None:
    """Unreachable nodes, Cilium, kube-proxy and unlisted Windows nodes may know only the endpoint to be removed."""
    refuse_windows(host, "move_endpoint")
    silent = [name for name in host["ansible_play_hosts_all"] if name not in host["ansible_play_hosts"]]
    if old(host) or not any(balancers[name].get("plan") for name in host["ansible_play_hosts"]):
        return
    if behind := [endpoint for endpoint in cilium_behind(host, config_maps) if not _is_api_server(host, endpoint)]:
        raise Refusal(
            "the old endpoint cannot be removed while Cilium uses it",
            f"its agents connect to {some(behind)}",
            f"put the old endpoint back into {OLD}, and run again. That moves Cilium, or says how to",
            rule="endpoint.cilium",
        )
    if silent:
        raise Refusal(
            "the old endpoint cannot be removed while nodes are unreachable, because they may still use it",
            some(silent),
            f"start them, or remove them from the cluster; until then, leave the old endpoint in {OLD}",
            rule="endpoint.silent",
        )
    if pods := _old_proxy_pods(host, config_maps):
        raise Refusal(
            "the old endpoint cannot be removed while kube-proxy uses it",
            f"these pods have not been replaced: {some(pods)}",
            f"put the old endpoint back into {OLD}, and run again. If its result still names pods, wait for kubectl "
            f"-n kube-system rollout status daemonset/kube-proxy, or delete them one at a time (kubectl -n kube-system "
            f"delete pod {pods[0]})",
            rule="endpoint.kube_proxy",
        )


def end(host: Host, *, config_maps: PerHost) -> dict[str, str]:
    """The remaining manual steps."""
    silent = [name for name in host["ansible_play_hosts_all"] if name not in host["ansible_play_hosts"]]
    lines = [f"All nodes use {host['kubeops_endpoint']}."]
    if silent:
        lines = [f"Not moved, because they are unreachable: {some(silent)}. Run the same playbook again for them."]
    if pods := _old_proxy_pods(host, config_maps):
        lines.append(f"These kube-proxy pods use the old endpoint until they are replaced: {some(pods)}.")
    if behind := cilium_behind(host, config_maps):
        lines.append(f"Cilium still uses {some(behind)}: {MOVE_CILIUM}.")
    if old(host):
        lines.append(
            f"Still served: {', '.join(old(host))}. When no client uses it any more, remove {OLD} from the inventory "
            "and run move_endpoint again."
        )
    return {"line": " ".join(lines)}


STEPS: Steps = {
    "node_address": on_demand("change_address", "node_address", address, disrupts=address_disruption),
    "endpoint_cluster": cluster_step_on_demand("move_endpoint", "api_endpoint", cluster),
}
