# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a cluster as a whole is to be: its Nodes, its pod network, its DNS."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.ip import bracket
from ....module_utils._health.verify.inbound import KUBELET_PORT
from ....module_utils._health.verify.local import neighbours
from ....module_utils._health.verify.paths import SETTLE_SECONDS
from ....module_utils._health.verify.pods import NAME as SERVER
from ....module_utils._network.cni import compatibility, vxlan
from ....module_utils._version.pins import Pin
from ..._inventory.cluster_nodes import cluster_nodes, node_names
from ..._inventory.model import listed_networks
from ..._inventory.node_metadata import node_metadata
from ..._inventory.schema import EXTRA_SERVICE_SUBNETS
from ..._rules.preflight.rules_cni import other_family_first
from ..._run import observed
from ..._run.host import WINDOWS, Host, unique
from ..._run.inputs import NO_RESULTS, PerHost, Registered, Result
from ..._run.step import RoleStep, Steps, cluster_step, cluster_step_on_demand
from ..charts import cilium
from ..windows import windows_worker
from . import hardening, new_nodes
from .pod_network_manifest import fitted, only_for_windows

# Their nodes get pods of one range each.
BY_RANGE = ("bridge", "flannel")


def in_run(host: Host) -> list[str]:
    """Members of the cluster that take part in this run."""
    wanted = unique(host.group("control_plane"), host.group("workers"), host.group(WINDOWS))
    return [name for name in host["ansible_play_hosts"] if name in wanted]


def has_control_plane(host: Host) -> bool:
    """Whether one takes part in this run. A run for workers alone leaves what runs in the cluster as it is."""
    return not set(host.group("control_plane")).isdisjoint(host["ansible_play_hosts"])


def looked_at(host: Host) -> list[str]:
    """Nodes that a verification is about: all of the inventory, or new ones, with every control plane if one is new."""
    control_planes, joining = host.group("control_plane"), host.joining
    if joining is None:
        return unique(control_planes, host.group("workers"), host.group(WINDOWS))
    return unique(control_planes if set(control_planes) & set(joining) else [], in_run(host))


def linux(host: Host, names: Sequence[str]) -> list[str]:
    """Those of the hosts on which DNS and the pods of a verification can run."""
    return [name for name in names if name not in host.group(WINDOWS)]


def nodes(host: Host, wanted: Sequence[str] | None = None) -> list[dict[str, Any]]:
    """These, or those above, as modules take them. Those that this run left out may be down."""
    return [
        {
            "name": node["name"],
            "address": node["address"],
            "control_plane": node["host"] in host.group("control_plane"),
            "required": node["host"] in host["ansible_play_hosts"],
        }
        for node in cluster_nodes(looked_at(host) if wanted is None else wanted, host.hostvars)
    ]


def metadata(host: Host, *, verified_later: bool = False) -> dict[str, Any] | None:
    """Labels and taints; None for a new cluster without any."""
    wanted = {**node_metadata(in_run(host), host.hostvars), **windows_worker.metadata(host, in_run(host))}
    for name in new_nodes.unverified(host, in_run(host), verified_later):
        wanted[name]["unverified"] = True
    unset = all(node == {"labels": {}, "taints": None} for node in wanted.values())
    return None if unset and new_nodes.cluster_is_new(host) else {"nodes": wanted}


def _approves(host: Host) -> bool:
    """An inventory may leave the approval to others."""
    name = "kubelet_serving_enabled"
    return host.yes(name) if host.in_inventory(name) else hardening.serving_certificates(host)


def refuse_self_signed(host: Host) -> None:
    """Raise a Refusal where kubelets ask for no certificates."""
    if not _approves(host):
        raise Refusal(
            "There is nothing to approve",
            f"{hardening.SERVING} is not set",
            "set it to true and run create_cluster, or do not run this playbook",
            rule="kubelet_serving.off",
        )


def kubelet_requests(host: Host) -> dict[str, Any] | None:
    """Requests of kubelets for serving certificates; None where they sign their own."""
    if not _approves(host):
        return None
    return {
        "nodes": [_kubelet(host, name) for name in in_run(host)],
        "extra_names": host["kubelet_serving_extra_names"],
        "timeout": host["kubelet_serving_timeout"],
    }


def _kubelet(host: Host, name: str) -> dict[str, Any]:
    """A node, as the inventory has it. reported: its addresses are from its Node, which the kubelet writes."""
    (node,) = cluster_nodes([name], host.hostvars)
    return {**node, "reported": "kubeops_node_ip" in (host.live.get("kept") or {}).get(name, {})}


def manifest_source(host: Host, plugin: str = "") -> tuple[str, str]:
    """Where the pod network's manifest comes from, and the SHA-256 that it has to have. plugin: if not the role's."""
    plugin = plugin or host["kubeops_cni"]
    own = host["cni_manifest"]
    if own:
        return own, host["cni_manifest_sha256"]
    published = compatibility.published(plugin, str(host.get("kubeops_version") or "")) or Pin("")
    bundled = host.get("kubeops_package_source") == "bundle"
    return f"bundle:{plugin}" if bundled else published.url, host["cni_manifest_sha256"] or published.sha256


def windows(host: Host) -> dict[str, Any]:
    """What flannel gets for Windows nodes: those of the inventory, and those that may come."""
    if host["kubeops_cni"] != "flannel":
        return {}
    workers = bool(host.group(WINDOWS))
    return {
        "windows": vxlan.for_windows(host["kubeops_flannel_vxlan"], workers),
        "service_subnet": _service_subnets(host) if workers else "",
        "also_on": windows_worker.also_on(host) if workers else [],
    }


def _service_subnets(host: Host) -> str:
    extra = listed_networks(host.get(EXTRA_SERVICE_SUBNETS))
    return ",".join([host["kubeops_service_subnet"], *sorted(map(str, extra))])


def pod_network(host: Host, subnet: str = "") -> dict[str, Any] | None:
    """Its manifest; None where nobody applies one, or where this run is for new nodes alone.

    subnet: instead of the inventory's pod subnet.
    """
    if host["kubeops_cni"] in ("bridge", "none") or host.joining is not None or not has_control_plane(host):
        return None
    if cilium.from_chart(host):
        return None
    source, digest = manifest_source(host)
    options = {
        "plugin": host["kubeops_cni"],
        "source": source,
        "sha256": digest,
        "bundle": host["kubeops_bundle"],
        "pod_subnet": subnet or host["kubeops_pod_subnet"],
        "node_ip": uses_node_ip(host),
        **windows(host),
    }
    return {"content": fitted(options), "force_conflicts": host["cni_force_conflicts"]}


def uses_node_ip(host: Host) -> bool:
    """Whether the pod network is told each node's address. If not, it keeps detecting one itself."""
    if host["kubeops_cni"] == "flannel":
        return not other_family_first(host.live.get("pod_subnets") or ())
    return not host.live.get("own_autodetection")


def check_manifest(host: Host) -> None:
    """Raise KubeopsError if the controller cannot load the manifest."""
    pod_network(host)


def windows_pods(host: Host) -> dict[str, Any] | None:
    """What Windows workers need that join by themselves, as add_nodes leaves the rest of the network as it is."""
    joining = set(host.joining or ()) & set(host.group(WINDOWS))
    if not joining or host["kubeops_cni"] != "flannel":
        return None
    content = only_for_windows(host["kubeops_pod_subnet"], _service_subnets(host), windows_worker.also_on(host))
    return {"content": content, "force_conflicts": host["cni_force_conflicts"]}


def unneeded_windows(host: Host) -> dict[str, Any] | None:
    """What runs flannel and kube-proxy on Windows nodes, after the last of them; None where there is nothing."""
    idle = host.live.get("idle_windows")
    if host.group(WINDOWS) or not idle or not has_control_plane(host):
        return None
    return {"content": only_for_windows(), "state": "absent"}


def unreachable_pods(host: Host) -> dict[str, Any] | None:
    """Pods with addresses outside of their node's range. A new cluster has none."""
    return None if new_nodes.cluster_is_new(host) else _node_ranges(host)


def _node_ranges(host: Host) -> dict[str, Any]:
    return {"node_ranges": True} if host["kubeops_cni"] in BY_RANGE else {}


def dns(host: Host) -> dict[str, Any] | None:
    """Replicas of the cluster's DNS on more than one node."""
    if host["kubeops_cni"] == "none" or not has_control_plane(host):
        return None
    if not _routed(host, _linux_nodes(host)):
        return None
    return {"nodes": node_names(linux(host, in_run(host)), host.hostvars)}


def dns_after_drains(host: Host) -> dict[str, Any] | None:
    """The same outside of the role cni: drains may have moved all replicas to one node."""
    return None if host.get("kubeops_cni") == "none" else {}


def network(host: Host) -> str:
    """The pod network in which nodes are remembered to have passed the verification."""
    names = ("kubeops_cni", "kubeops_pod_subnet", "cni_manifest", "cni_manifest_sha256", "cni_bridge_mtu")
    return " ".join(str(host[name]) for name in names if host[name])


def verification(host: Host) -> dict[str, Any]:
    """Options of the module cluster_verify."""
    same = ("version", "stacked_etcd", "dns", "timeout")
    return {
        "nodes": nodes(host),
        "whole": host.joining is None,
        "pod_network": host["kubeops_cni"] != "none",
        "network": network(host),
        **_node_ranges(host),
        "endpoint": host["kubeops_endpoint"],
        "api_port": host["kubeops_api_port"],
        **{name: host[f"cluster_verify_{name}"] for name in same},
    }


def pod_subnets(host: Host) -> dict[str, Any]:
    """Nodes that the controller manager has to have given their ranges of addresses."""
    return {"wait_for": node_names(in_run(host), host.hostvars)}


def bridge(host: Host, *, subnets: PerHost = NO_RESULTS) -> dict[str, Any] | None:
    """This node's own bridge and its routes to the others; None with another pod network.

    subnets: the result of pod_cidr_info. The plan has only the pod CIDRs that preflight has read.
    """
    if host["kubeops_cni"] != "bridge":
        return None
    read = subnets[host.name]
    nodes = read["nodes"] if read else host.live["pod_subnets"]
    return {"node_name": node_name(host), "nodes": nodes, "mtu": host["cni_bridge_mtu"]}


def routes_to_new_nodes(host: Host, *, subnets: PerHost) -> dict[str, Any] | None:
    """The routes of an existing node; None unless add_nodes has joined nodes with the pod network bridge."""
    read = next(filter(None, (subnets[name].get("nodes") for name in host.joining or ())), None)
    if not read or node_name(host) not in {node["name"] for node in read}:
        return None
    return {"node_name": node_name(host), "nodes": read}


def node_name(host: Host) -> str:
    """The name of its Node."""
    return str(cluster_nodes([host.name], host.hostvars)[0]["name"])


def recreated_pods(host: Host, *, unreachable: Result) -> dict[str, Any] | None:
    """Options of pod_addresses. A Node that has registered again may have no pod left, but still its old bridge."""
    again = host.member and host["kubeops_cni"] == "flannel" and node_name(host) in unreachable.get("unverified", ())
    return {**_node_ranges(host), "timeout": 180} if again or node_name(host) in unreachable["pods"] else None


def test_pods(host: Host) -> dict[str, Any]:
    """Pods on every node, or on new ones and on some others, which have to be reached from there.

    With static routes, control planes outside this run cannot reach the pods of new nodes.
    """
    whole = host.joining is None
    routed = [name for name in _linux_nodes(host) if name not in in_run(host) and _routed(host, [name])]
    others = [] if whole else [host.live["control_plane"], *routed[: int(host["cluster_verify_peers"])]]
    tested = looked_at(host) if whole else unique(others, in_run(host))
    return {
        "nodes": nodes(host, linux(host, tested)),
        "unrouted": _unrouted(host),
        "whole": whole,
        "image": host["cluster_verify_image"],
        "through_api": _routed(host, host.group("control_plane")),
        "through_node": not _routed(host, host.group("control_plane")),
        "kubelets": True,
        "network": network(host),
        "timeout": host["cluster_verify_timeout"],
    }


def _routed(host: Host, names: Sequence[str]) -> bool:
    """Whether these nodes have routes to all pods. With the pod network bridge, only nodes in this run get them."""
    if host["kubeops_cni"] != "bridge":
        return True
    updated = Registered(host.hostvars, observed.ROUTES)
    return all("plan" in updated[name] for name in set(names) - set(host["ansible_play_hosts"]))


def _unrouted(host: Host) -> list[str]:
    """The Nodes that lack routes to the pods of new nodes."""
    absent = set(_linux_nodes(host)) - set(host["ansible_play_hosts"])
    return node_names([name for name in sorted(absent) if not _routed(host, [name])], host.hostvars)


def _linux_nodes(host: Host) -> list[str]:
    return unique(host.group("control_plane"), host.group("workers"))


def _egress(host: Host) -> list[str]:
    """Ports on other nodes that this node needs in any case: API servers, or kubelets for the only control plane."""
    others = [name for name in host.group("control_plane") if name != host.name]
    port = host["kubeops_api_port"] if others else KUBELET_PORT
    others = others or [name for name in linux(host, in_run(host)) if name != host.name][:3]
    return [f"{bracket(node['address'])}:{port}" for node in cluster_nodes(others, host.hostvars)]


def components(host: Host) -> dict[str, Any] | None:
    """What a control plane runs."""
    return {"node_name": node_name(host)} if host.name in host.group("control_plane") else None


def test_paths(host: Host, started: Result, other: str = "") -> dict[str, Any]:
    """Options of node_paths for this host or the other, from a result of verify_pods; empty if that started nothing."""
    if "targets" not in started:
        return {}
    (name,), found = node_names([other or host.name], host.hostvars), dict(started["targets"])
    servers, clients = ([pod for pod in started[role] if pod["node"] == name] for role in ("pods", "clients"))
    peers = int(host["cluster_verify_peers"]) * max(len(servers), 1)
    found["test_pods"] = [*servers, *neighbours(name, started["pods"], peers)]
    if servers and clients:
        # Not from the server: whether a pod reaches itself through a Service depends on the hairpin mode.
        found.update(pod=clients[0], services=started["services"], service_name=SERVER if found["dns_address"] else "")
    addons = host.get("kubeops_addons")
    if addons is not None and "kube-proxy" not in addons and host.setting("kubeops_cni") in BY_RANGE:
        found.update(services=[], service_name="", api_address="", dns_address="")  # nothing implements Services
    return found


def view_from_node(host: Host, *, verified: PerHost, started: PerHost) -> dict[str, Any]:
    """Pods, Services, DNS and the API, as this node and its test pod see them."""
    paths = test_paths(host, started[host.name])
    paths.pop("dns_name", None)  # the inventory's is verified
    if not host.yes("cluster_verify_dns"):
        paths.update(dns_address="", dns_pods=[], service_name="")
    # Replies from nodes without routes would not find the way back to the pod.
    if paths and (unrouted := set(_unrouted(host))):
        with_dns = bool(paths["dns_pods"])
        paths.update(
            {key: [pod for pod in paths[key] if pod["node"] not in unrouted] for key in ("test_pods", "dns_pods")}
        )
        if with_dns and not paths["dns_pods"]:
            paths["pod"] = None
    return {
        "paths": paths,
        "timeout": SETTLE_SECONDS,
        "node_name": node_name(host),
        "pods": started[host.name]["pods"],
        "peers": host["cluster_verify_peers"],
        "pod_to_pod": _routed(host, _linux_nodes(host)),
        "egress": _egress(host),
        "dns_address": verified[host.name]["dns_address"] if host.yes("cluster_verify_dns") else "",
        "dns_name": f"kubernetes.default.svc.{host.setting('kubeops_dns_domain')}",
    }


def verification_plan(
    host: Host, *, verified: Result, networks: PerHost, chart: Result, policies: Result
) -> dict[str, Any]:
    """Whether pods are tested: if requested, the network changed, or a node never passed."""
    depth = host["cluster_verify_depth"]
    results = [chart, policies, *(networks[name] for name in host["ansible_play_hosts"])]
    changed = any(result.get("changed") for result in results)
    due = depth == "full" or (depth == "auto" and (changed or bool(verified["unverified"])))
    return {"pods": due and not verified["awaits_network"]}


def registered_nodes(_host: Host) -> dict[str, Any]:
    """The module has no options."""
    return {}


STEPS: Steps = {
    "bridge": RoleStep("cni", "cni_bridge", bridge),
    "components": RoleStep("cluster_verify", "node_verify", components),
    "metadata": cluster_step("control_plane", "node_metadata", metadata),
    "kubelet_requests": cluster_step("kubelet_serving", "kubelet_csr_approve", kubelet_requests),
    "windows_pods": cluster_step("cni", "kube_apply", windows_pods),
    "unneeded_windows": cluster_step("cni", "kube_apply", unneeded_windows),
    "unreachable_pods": cluster_step("cni", "pod_addresses_info", unreachable_pods),
    "dns": cluster_step("cni", "coredns_spread", dns),
    "verification": cluster_step("cluster_verify", "cluster_verify", verification),
    "upgrade_dns": cluster_step_on_demand("upgrade_cluster", "coredns_spread", dns_after_drains),
    "registered_nodes": cluster_step_on_demand("cluster_plan", "registered_nodes", registered_nodes),
    "pod_subnets": cluster_step_on_demand("cni", "pod_cidr_info", pod_subnets),
    "test_pods": cluster_step_on_demand("cluster_verify", "verify_pods", test_pods),
}
