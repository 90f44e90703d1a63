# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's side of a change of the pod network or of its addresses."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from ipaddress import ip_network
from typing import Any, TypedDict

from ..._core import clock, paths, simple_yaml
from ..._core.errors import KubeopsError
from ..._core.finding import some
from ..._core.ip import as_address
from ..._core.runner import Runner
from ..._health.verify import addresses
from ..._kube import daemon_set, workload
from ..._kube.api import AS_KUBEADM, MERGE_PATCH, ApiClient, config_map_data, object_path, ready_url
from ..._kube.apply.kubectl import Kubectl
from ..._kube.apply.objects import key
from ..._kube.drain.model import selected
from ..._kubeadm import stored_configuration
from ..._network.cni import bridge, calico, calico_probe, installed, policies
from . import calico_pools, cilium_cluster, flannel, network_settings, node_object
from .network_model import CALICO, CILIUM, FLANNEL, LABEL, Move

Settings = Mapping[str, Any]
Object = Mapping[str, Any]

DAEMON_SETS = object_path("daemonsets", "", group=workload.APPS)
PROXY_KEY = "config.conf"
# On kube-proxy's pod template, so that its pods restart when these settings change.
PROXY_SETTINGS = "kubeops.io/pod-subnet"
# What the agents write to their Node: its annotations, and the reasons of the condition NetworkUnavailable.
ANNOTATIONS = {FLANNEL: "flannel.alpha.coreos.com/", CALICO: "projectcalico.org/", CILIUM: "network.cilium.io/"}
TUNNEL_ENDS = (f"{ANNOTATIONS[FLANNEL]}public-ip", f"{ANNOTATIONS[FLANNEL]}public-ipv6")
UNAVAILABLE = "NetworkUnavailable"
ROLLOUT_SECONDS, SECONDS_PER_NODE = 180.0, 30.0


class Node(TypedDict):
    """labelled: it has LABEL. tunnel_ends: the addresses to which flannel sends the traffic for its pods."""

    addresses: list[str]
    pod_cidrs: list[str]
    labelled: bool
    finalizers: list[str]
    tunnel_ends: list[str]


class Policy(TypedDict):
    """A NetworkPolicy. blocks: its ipBlocks. dns: if it selects CoreDNS, whether it allows anything, by direction."""

    name: str
    blocks: list[str]
    dns: dict[str, bool]


class State(TypedDict):
    """networks: those that run. subnet, flags: as kubeadm has stored them for the controller manager.

    flannel: its API objects. enforced: whether the collection's NetworkPolicy controller is installed.
    pools: the spec of each of Calico's IP pools.
    absent: those of the new network's objects that do not exist.
    """

    networks: list[str]
    subnet: str
    flags: dict[str, str]
    detect_local: str
    nodes: dict[str, Node]
    pools: list[dict[str, Any]]
    policies: list[Policy]
    enforced: bool
    flannel: list[dict[str, Any]]
    flannel_settings: dict[str, str]
    absent: list[dict[str, Any]]
    cilium: cilium_cluster.State


def observe(runner: Runner, api: ApiClient, settings: Settings) -> State:
    """settings: may have the objects of the wanted pod network, as references."""
    daemon_sets, stored = api.items(DAEMON_SETS), _stored(api)
    agents = next((item for item in daemon_sets if _network_of(item) == FLANNEL), None)
    networks = installed.networks(daemon_sets)
    wanted = settings.get("objects", ()) if settings.get("plugin") not in networks else ()
    existing = _kubectl(runner).live(wanted)
    return {
        "networks": networks,
        "subnet": (stored.get("networking") or {}).get("podSubnet", ""),
        "flags": network_settings.stored_flags(stored),
        "detect_local": network_settings.scalar(
            config_map_data(api, "kube-proxy").get(PROXY_KEY, ""), "detectLocalMode"
        ),
        "nodes": {item["metadata"]["name"]: _node(item) for item in api.items(object_path("nodes", ""))},
        "pools": [item["spec"] for item in calico_probe.custom(api, "ippools")],
        "policies": list(map(policy, api.items(object_path("networkpolicies", "", group="networking.k8s.io/v1")))),
        "enforced": policies.is_installed(api),
        "flannel": flannel.objects(api, agents) if agents else [],
        "flannel_settings": flannel.settings(api, agents) if agents else {},
        "absent": [item for item in wanted if key(item) not in existing],
        "cilium": cilium_cluster.observe(api),
    }


def _node(item: Object) -> Node:
    (found,) = bridge.from_api({"items": [item]})
    annotations = item["metadata"].get("annotations") or {}
    return {
        "addresses": list(found.addresses),
        "pod_cidrs": list(found.pod_cidrs),
        "labelled": LABEL in item["metadata"].get("labels", ()),
        "finalizers": item["metadata"].get("finalizers", []),
        "tunnel_ends": [annotations[name] for name in TUNNEL_ENDS if annotations.get(name)],
    }


def policy(item: Object) -> Policy:
    """What a migration has to know of it (pure)."""
    metadata, spec = item["metadata"], item["spec"]
    rules = {direction: spec.get(direction.lower()) or () for direction in spec.get("policyTypes", ())}
    peers = (peer for own in rules.values() for rule in own for peer in rule.get("from") or rule.get("to") or ())
    dns = metadata["namespace"] == "kube-system" and selected(spec.get("podSelector", {}), {"k8s-app": "kube-dns"})
    return {
        "name": f"{metadata['namespace']}/{metadata['name']}",
        "blocks": [peer["ipBlock"]["cidr"] for peer in peers if "ipBlock" in peer],
        "dns": {direction: bool(own) for direction, own in rules.items() if dns},
    }


def _network_of(item: Object) -> str:
    return installed.BY_DAEMON_SET.get(item["metadata"]["name"], "")


def _stored(api: ApiClient) -> dict[str, Any]:
    found: Any = simple_yaml.parse(stored_configuration.read(api), simple_yaml.as_typed)
    return dict(found)


def _kubectl(runner: Runner) -> Kubectl:
    return Kubectl(runner, paths.ADMIN_CONF, server=ready_url())


def accept_addresses(runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Let kube-proxy and the pod network work with the addresses of both states."""
    move = Move.of(settings)
    _store(runner, api, move, final=False)
    if move.plugin == CALICO:
        calico_pools.accept_both(api, move)
    elif move.plugin == FLANNEL and move.renumbers:
        names = [item["metadata"]["name"] for item in api.items(object_path("nodes", ""))]
        flannel.set_subnets(api, names, move.entry["old"]["subnets"], replace=False)
        flannel.use_own_configurations(api)
    return True


def wait_for_operator(_runner: Runner, api: ApiClient, _settings: Settings) -> bool:
    """Wait until Cilium's agents can start."""
    cilium_cluster.wait_for_operator(api)
    return False


def wait_for_agents(_runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Wait until kube-proxy and the agents of every pod network are up to date and ready, except on Nodes in `down`."""
    down = settings.get("down", ())

    def own() -> list[Object]:
        return [
            agent for agent in api.items(DAEMON_SETS) if _network_of(agent) or agent["metadata"]["name"] == "kube-proxy"
        ]

    def is_done(item: Object) -> bool:
        if workload.rolled_out(item):
            return True
        agents = daemon_set.DaemonSet(api, item["metadata"]["namespace"], item["metadata"]["name"])
        at_once = flannel.AT_ONCE if _network_of(item) == FLANNEL else 1
        return bool(down or at_once > 1) and agents.advance(item, down, at_once)

    def unfinished() -> list[Object]:
        return [agent for agent in own() if not is_done(agent)]

    nodes = max((agent.get("status", {}).get("desiredNumberScheduled", 0) for agent in own()), default=0)
    for item in clock.watch(unfinished, lambda found: not found, ROLLOUT_SECONDS + SECONDS_PER_NODE * nodes, 0.5):
        namespace, name = item["metadata"]["namespace"], item["metadata"]["name"]
        raise KubeopsError(
            f"the DaemonSet {namespace}/{name} is not ready",
            workload.pending(item),
            f"find the cause with kubectl -n {namespace} describe pods. Correct it, or put the old values back, and "
            "run migrate_cluster again",
        )
    return False


def switch_node(_runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Give a drained node's API objects the wanted state."""
    move, node = Move.of(settings), settings["node"]
    if move.has_cilium:
        label(api, node, "true" if move.forward else None)
        cilium_cluster.delete_pod(api, cilium_cluster.AGENT, node)
        if not move.forward:
            cilium_cluster.forget_node(api, node)
        return True
    if move.replaces_plugin:
        return move.plugin == FLANNEL and move.forward and label(api, node, "true")
    if move.plugin == FLANNEL:
        flannel.set_subnets(api, [node], move.wanted["subnets"], replace=True)
    if move.entry["retired_pools"]:
        label(api, node, "true" if move.forward else None)
    if ranges := move.ranges(node):
        node_object.recreate(api, node, ranges)
    if move.plugin == CALICO and move.forward:
        _delete_outdated_agent(api, node, move.wanted["subnets"])
    return True


def _delete_outdated_agent(api: ApiClient, node: str, subnets: list[str]) -> None:
    """It has been stopped, and so has the kubelet, which would have to confirm a graceful deletion."""
    for item in (
        agent for agent in api.items(DAEMON_SETS) if _network_of(agent) == CALICO and workload.on_delete(agent)
    ):
        agents = daemon_set.DaemonSet(api, item["metadata"]["namespace"], item["metadata"]["name"])
        pod = agents.pods(item, node).get(node)
        if pod and calico.awaits_subnets(item, pod, subnets):
            api.delete(f"{object_path('pods', pod['metadata']['name'], agents.namespace)}?gracePeriodSeconds=0")


def label(api: ApiClient, node: str, value: str | None) -> bool:
    """Give a Node LABEL with this value; None removes it."""
    return bool(api.patch(object_path("nodes", node), {"metadata": {"labels": {LABEL: value}}}, MERGE_PATCH))


def require_unused(_runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Raise KubeopsError while a pod has an address that is about to stop working."""
    move = Move.of(settings)
    subnets, unwanted = ([ip_network(cidr) for cidr in side["subnets"]] for side in (move.wanted, move.unwanted))
    if move.plugin == CALICO:
        calico_pools.close_added(api, move)

    def stranded() -> list[str]:
        pods = addresses.pods_from_api({"items": api.each(object_path("pods", ""))})
        found = {pod.label: as_address(pod.address) for pod in pods if not pod.host_network}
        return [
            label
            for label, address in found.items()
            if address
            and any(address in subnet for subnet in unwanted)
            and not any(address in subnet for subnet in subnets)
        ]

    if left := clock.watch(stranded, lambda found: not found, SECONDS_PER_NODE):
        raise KubeopsError(
            "pods still have addresses of the subnet that is to be removed",
            some(left),
            "remove annotations that choose their address or IP pool, delete these pods, and run migrate_cluster again",
        )
    return False


def remove_network(runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Delete the old network's objects. Its agents need their permissions until they have ended."""
    move = Move.of(settings)
    kubectl, objects = _kubectl(runner), move.entry["objects"].get(move.unwanted["plugin"], [])
    if move.plugin == CALICO:  # every node has Calico by now
        remove_policy_controller(runner, api, settings)
    if move.unwanted["plugin"] == CILIUM:
        cilium_cluster.remove_definitions(api)
    workloads = [item for item in objects if item["kind"] in ("DaemonSet", "Deployment")]
    for item in workloads:
        resource, metadata = f"{item['kind'].lower()}s", item["metadata"]
        path = object_path(resource, metadata["name"], metadata["namespace"], workload.APPS)
        api.delete(f"{path}?propagationPolicy=Foreground")
    if not clock.until(lambda: not kubectl.live(workloads), ROLLOUT_SECONDS):
        fix = "check why they are still terminating, then run migrate_cluster again"
        raise KubeopsError(f"the pods of {move.unwanted['plugin']} have not ended", fix=fix)
    for node in api.items(object_path("nodes", "")):
        _forget(api, node, move.unwanted["plugin"])
    if objects:
        kubectl.delete(objects)
    return bool(objects)


def remove_policy_controller(runner: Runner, api: ApiClient, _settings: Settings) -> bool:
    """The new pod network enforces NetworkPolicies on every node by now."""
    present = policies.is_installed(api)
    if present:
        policies.remove(api, _kubectl(runner))
    return present


def _forget(api: ApiClient, node: Object, plugin: str) -> None:
    """calico-node reports the network as unavailable when it ends, which taints the Node (lifecycle/shutdown)."""
    path = object_path("nodes", node["metadata"]["name"])
    if own := [
        name for name in node["metadata"].get("annotations", ()) if name.startswith(ANNOTATIONS.get(plugin, " "))
    ]:
        api.patch(path, {"metadata": {"annotations": dict.fromkeys(own)}}, MERGE_PATCH)
    for condition in node["status"].get("conditions", ()):
        if condition["type"] == UNAVAILABLE and condition.get("reason", "").lower().startswith(plugin):
            api.patch(f"{path}/status", {"status": {"conditions": [{"type": UNAVAILABLE, "$patch": "delete"}]}})


def keep_addresses(runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Make the wanted addresses the only ones. The manifest of the pod network has been applied."""
    move = Move.of(settings)
    _store(runner, api, move, final=True)
    if move.plugin == CALICO:
        calico_pools.finish(api, move)
    elif move.plugin == FLANNEL:
        flannel.use_shared_configuration(api, move.wanted["subnets"])
    return True


def clean(_runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Remove what only the migration needed."""
    move = Move.of(settings)
    if move.plugin == CALICO:
        calico_pools.release(api)
    elif move.plugin == FLANNEL and not move.replaces_plugin:
        flannel.remove_own_configurations(api)
    remove_labels(api)
    return True


def remove_labels(api: ApiClient) -> None:
    """Take LABEL off all Nodes."""
    for node in api.items(f"{object_path('nodes', '')}?labelSelector={LABEL}"):
        label(api, node["metadata"]["name"], None)


def store_configuration(runner: Runner, api: ApiClient, edit: Callable[[Object], dict[str, Any]]) -> None:
    """kubeadm uploads its configuration itself, so that it has the form that it would generate."""
    # These take long to compile, and the steps for each node do not need them.
    from ..._kubeadm import command, config  # noqa: PLC0415
    from ..endpoint.certificate import node_document  # noqa: PLC0415
    from ..endpoint.cluster import UPLOAD_SECONDS  # noqa: PLC0415

    stored = _stored(api)
    wanted = edit(stored)
    if wanted != stored:
        with command.config_file(node_document(api) + config.dump([wanted])) as path:
            command.run(runner, ["init", "phase", "upload-config", "kubeadm", "--config", path], UPLOAD_SECONDS)


def _store(runner: Runner, api: ApiClient, move: Move, *, final: bool) -> None:
    from ..endpoint.cluster import PROXY, PROXY_CONFIG  # noqa: PLC0415 - see store_configuration

    store_configuration(runner, api, lambda stored: network_settings.cluster_configuration(stored, move, final=final))
    old = config_map_data(api, "kube-proxy").get(PROXY_KEY, "")
    new = network_settings.kube_proxy(old, move, final=final)
    if new != old:
        api.patch(PROXY_CONFIG + AS_KUBEADM, {"data": {PROXY_KEY: new}}, MERGE_PATCH)
    if old and (final or move.renumbers):
        annotations = {
            PROXY_SETTINGS: ",".join(move.wanted["subnets"] if final else move.subnets)
            + ("" if final else " (migrating)")
        }
        api.patch(PROXY + AS_KUBEADM, {"spec": {"template": {"metadata": {"annotations": annotations}}}})


STEPS: dict[str, Callable[[Runner, ApiClient, Settings], bool]] = {
    "accept_addresses": accept_addresses,
    "wait_for_agents": wait_for_agents,
    "wait_for_operator": wait_for_operator,
    "remove_policy_controller": remove_policy_controller,
    "switch_node": switch_node,
    "require_unused": require_unused,
    "remove_network": remove_network,
    "keep_addresses": keep_addresses,
    "clean_cluster": clean,
}
