# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans a change of the pod network or of its addresses. network_model.py explains how both states work together."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import replace
from ipaddress import ip_network
from typing import Any, cast

from ....module_utils._core.finding import ERROR, Finding, counted
from ....module_utils._kube.apply.objects import key
from ....module_utils._operations.migration import flannel
from ....module_utils._operations.migration.network_cluster import State
from ....module_utils._operations.migration.network_model import (
    ALLOCATE,
    BRIDGE,
    CALICO,
    CILIUM,
    FLANNEL,
    MASK_FLAGS,
    Entry,
    Move,
    Ranges,
    Side,
)
from ....module_utils._operations.migration.record import FINISH
from ..._inventory.model import as_int, networks_or_none
from ..._inventory.suggestions import NODE_PREFIX
from ..._run.host import Host
from ..create import cluster
from . import cilium_rules, network_rules, pod_ranges
from .model import Part, Scene, Work, not_set, work

KIND = "network"
UNMANAGED = ("none", "manifest")
FLAGS = "kubeops_controller_manager_extra_args"
NODE_SECONDS = 45
NEEDS_ALL = {
    CALICO: "Calico's agent would start on a worker that returns, before the worker has been prepared for it",
    CILIUM: cilium_rules.NEEDS_ALL,
}


def questions(host: Host) -> dict[str, Any]:
    """The objects of the inventory's pod network, if the cluster may not have it yet."""
    plugin = host["kubeops_cni"]
    new = plugin in (FLANNEL, CALICO) and plugin not in (host.live.get("networks") or ())
    manifest = cluster.pod_network(host) if new and networks_or_none(host["kubeops_pod_subnet"]) else None
    items = json.loads(manifest["content"])["items"] if manifest else []
    objects = [
        flannel.reference(item["apiVersion"], item["kind"], key(item).name, key(item).namespace) for item in items
    ]
    return {"plugin": plugin, "objects": objects}


def plan(scene: Scene) -> Part:
    """What the inventory's pod network, pod subnet and node size need."""
    state, entry = cast(State, scene.cluster["kinds"][KIND]), cast("Entry | None", scene.entry(KIND))
    masks = _masks(scene.host.get(FLAGS) or {})
    wanted = _side(_plugin(scene, state, entry), _subnet(scene.host), masks)
    if entry is None:
        current = _current(state, wanted)
        if not wanted["subnets"] or not current["subnets"] or _same(wanted, current):
            return Part()
        if refused := list(network_rules.unsupported(scene, state, current, wanted)):
            return Part(findings=refused)
        entry = _entry(state, current, wanted)
        if entry is None:
            return Part(findings=[network_rules.no_room(wanted, len(state["nodes"]))])
        findings = list(network_rules.obstacles(scene, state, entry))
    else:
        findings = list(_other_values(scene, entry, wanted))
    move = Move(entry, not _same(wanted, entry["old"]), masks)
    if move.forward:
        findings += network_rules.on_nodes(replace(scene, nodes=scene.returned), entry)
    nodes = {name: [line] for name in scene.nodes if (line := _node_work(scene, state, move, name))}
    if move.plugin == CILIUM:
        findings += cilium_rules.inventory(scene.host, state, entry)
        findings += cilium_rules.policies(scene.host, state, entry) if nodes else ()
    return Part(
        entry=entry,
        wanted=move.wanted,
        settings={"entry": entry, "forward": move.forward, "masks": masks, "plugin": move.plugin, **_switches(move)},
        nodes=nodes,
        prepares=move.forward,
        needs_all=NEEDS_ALL.get(entry["new"]["plugin"], ""),
        stops_static_pods=False,
        before=list(_before(scene.host, move)),
        after=list(_after(move)),
        changes=_changes(move),
        findings=[*findings, *(network_rules.policies(state, move) if nodes and not move.has_cilium else ())],
    )


def _changes(move: Move) -> list[str]:
    if move.replaces_plugin:
        return ["network", *(["policies"] if move.plugin in (CALICO, CILIUM) else ())]
    return ["network", "kube-proxy", "kubeadm-config", *move.entry["retired_pools"], *move.entry["added_pools"]]


def _switches(move: Move) -> dict[str, bool]:
    """The conditions of the role's tasks."""
    plugins = (move.plugin, move.unwanted["plugin"])
    return {
        "deploys": move.replaces_plugin and move.forward,
        "replaces_plugin": move.replaces_plugin,
        "has_cilium": move.has_cilium,
        # Otherwise the node's API objects change while its kubelet is stopped.
        "starts_agent_first": move.replaces_plugin and not move.has_cilium,
        "renumbers": move.renumbers,
        "holds_agents": move.forward and move.renumbers and move.plugin == CALICO,
        "keeps_bridge": move.plugin == BRIDGE,
        "mixes": move.renumbers or len(set(plugins)) > 1,
    }


def _plugin(scene: Scene, state: State, entry: Entry | None) -> str:
    """Without a value of the user's, the pod network stays what it is or was."""
    given = scene.given(scene.host.name, "kubeops_cni")
    if given and given not in UNMANAGED:
        return str(given)
    return entry["old"]["plugin"] if entry else " and ".join(state["networks"])


def _subnet(host: Host) -> str:
    """With the precedence that kubeadm gives these settings."""
    overlay = ((host.get("kubeops_kubeadm_extra") or {}).get("ClusterConfiguration") or {}).get("networking") or {}
    given = (host.get(FLAGS) or {}).get("cluster-cidr") or overlay.get("podSubnet")
    return str(given or host["kubeops_pod_subnet"] or "")


def _masks(flags: Mapping[str, Any]) -> dict[str, str]:
    return {name: str(flags[name]) for name in MASK_FLAGS if name in flags}


def _side(plugin: str, subnet: str, masks: Mapping[str, str]) -> Side:
    subnets = networks_or_none(subnet) if subnet else []
    sizes = (masks.get(f"{MASK_FLAGS[0]}-ipv{network.version}", masks.get(MASK_FLAGS[0])) for network in subnets)
    prefixes = [as_int(size, NODE_PREFIX[network.version]) for network, size in zip(subnets, sizes)]
    return {"plugin": plugin, "subnets": list(map(str, subnets)), "prefixes": prefixes}


def _current(state: State, wanted: Side) -> Side:
    """create_cluster changes the size only for new nodes, so the nodes' own ranges count."""
    stored = _side(" and ".join(state["networks"]), state["subnet"], _masks(state["flags"]))
    sizes = Counter(tuple(ip_network(cidr).prefixlen for cidr in node["pod_cidrs"]) for node in state["nodes"].values())
    other = [list(prefixes) for prefixes, __ in sizes.most_common() if list(prefixes) != wanted["prefixes"]]
    other = [prefixes for prefixes in other if len(prefixes) == len(wanted["prefixes"])]
    return {**stored, "prefixes": other[0] if other else wanted["prefixes"]}


def _same(wanted: Side, side: Side) -> bool:
    """Calico has blocks of its own, whatever the size of a node's range is."""
    sized = wanted["plugin"] in cluster.BY_RANGE
    same = (wanted["plugin"], wanted["subnets"]) == (side["plugin"], side["subnets"])
    return same and (not sized or wanted["prefixes"] == side["prefixes"])


def _other_values(scene: Scene, entry: Entry, wanted: Side) -> Iterator[Finding]:
    replaces = entry["old"]["plugin"] != entry["new"]["plugin"]
    if not (_same(wanted, entry["old"]) or _same(wanted, entry["new"])):
        message = f"the inventory asks for {describe(wanted)}, but this migration is unfinished: {entry['text']}"
        fix = f"ask for {describe(entry['new'])} to finish it, or for {describe(entry['old'])} to go back"
        yield Finding("migration.other", ERROR, message, fix, ("cluster",))
    elif replaces and not scene.given(scene.host.name, "kubeops_cni"):
        yield not_set("kubeops_cni", entry["text"], entry["new"]["plugin"], entry["old"]["plugin"])


def describe(side: Side) -> str:
    """For messages."""
    sizes = (
        f" and /{', /'.join(map(str, side['prefixes']))} for each node" if side["plugin"] in cluster.BY_RANGE else ""
    )
    return f"{side['plugin']} with the pod subnet {','.join(side['subnets'])}{sizes}"


def _entry(state: State, old: Side, new: Side) -> Entry | None:
    """None if the new subnet has no room for the nodes."""
    replaces = old["plugin"] != new["plugin"]
    if replaces:
        old = {**old, "prefixes": new["prefixes"]}
    ranges = {} if replaces else _ranges(state, new)
    if ranges is None:
        return None
    retired, added = _pools(state, old, new) if new["plugin"] == CALICO and not replaces else ([], [])
    return {
        "text": f"the pod network from {old['plugin']} to {new['plugin']}" if replaces else _renumbering(old, new),
        "old": old,
        "new": new,
        "ranges": ranges,
        "objects": {FLANNEL: state["flannel"], new["plugin"]: state["absent"]} if replaces else {},
        "retired_pools": retired,
        "added_pools": added,
        "allocate": state["flags"].get(ALLOCATE, ""),
        "detect_local": state["detect_local"],
    }


def _renumbering(old: Side, new: Side) -> str:
    before, after = (",".join(side["subnets"]) for side in (old, new))
    sizes = [", /".join(map(str, side["prefixes"])) for side in (old, new)]
    parts = [f"the pod subnet from {before} to {after}"] if before != after else []
    if sizes[0] != sizes[1] and new["plugin"] != CALICO:
        parts.append(f"each node's pod CIDR from /{sizes[0]} to /{sizes[1]}")
    return " and ".join(parts)


def _ranges(state: State, new: Side) -> dict[str, Ranges] | None:
    """Those of the nodes whose pod CIDRs change. A node that joined with one IP family keeps one."""
    old = {name: node["pod_cidrs"] for name, node in state["nodes"].items()}
    assigned: dict[str, list[str]] = {name: [] for name in old}
    for subnet, prefix in zip(map(ip_network, new["subnets"]), new["prefixes"]):
        current = {
            name: pod_range
            for name, own in old.items()
            for pod_range in map(ip_network, own)
            if pod_range.version == subnet.version
        }
        found = pod_ranges.assign(current, subnet, None if new["plugin"] == CALICO else prefix) if current else {}
        if found is None:
            return None
        for name, pod_range in found.items():
            assigned[name].append(str(pod_range))
    return {name: {"old": old[name], "new": own} for name, own in assigned.items() if own != old[name]}


def _pools(state: State, old: Side, new: Side) -> tuple[list[str], list[str]]:
    """The CIDRs of the pools to retire, and of those to add. Pools outside the pod subnet are the user's."""
    pools = [ip_network(pool["cidr"]) for pool in state["pools"]]
    before, after = ([ip_network(subnet) for subnet in side["subnets"]] for side in (old, new))
    own = [pool for pool in pools if any(pool.overlaps(subnet) for subnet in before)]
    retired = [pool for pool in own if not any(pod_ranges.inside(pool, subnet) for subnet in after)]
    added = [rest for subnet in after if subnet not in before for rest in pod_ranges.without(subnet, own)]
    return list(map(str, retired)), list(map(str, added))


def _node_work(scene: Scene, state: State, move: Move, host: str) -> Work | None:
    name = scene.nodes[host]["name"]
    node, ranges = state["nodes"].get(name), move.ranges(name)
    if move.replaces_plugin:
        active = scene.nodes[host]["kinds"][KIND]["active"]
        change = f"move its pods to {move.plugin}"
        finishing = scene.record and scene.record["phase"] == FINISH  # which removes the labels
        needs_label = move.forward and move.plugin in (FLANNEL, CILIUM) and not finishing
        if needs_label and active == move.plugin and node and not node["labelled"]:
            return work(change, f"a restore of etcd has taken {active} off it", NODE_SECONDS)
        return work(change, f"they use {active or 'no pod network'}", NODE_SECONDS) if active != move.plugin else None
    if ranges and node and node["pod_cidrs"] != ranges:
        change = (
            f"create its Node again with the pod CIDR {', '.join(ranges)}, and the same labels, taints and annotations"
        )
        return work(change, f"it has {', '.join(node['pod_cidrs'])}, which cannot be edited", NODE_SECONDS)
    if node and move.entry["retired_pools"] and node["labelled"] != move.forward:
        reason = f"they are from {', '.join(move.unwanted['subnets'])}"
        return work(f"give its pods addresses from {', '.join(move.wanted['subnets'])}", reason, NODE_SECONDS)
    return None


def _before(host: Host, move: Move) -> Iterator[Work]:
    both = "changed and unchanged nodes must work together"
    if move.replaces_plugin and move.forward:
        yield work(f"deploy {move.plugin} beside {move.unwanted['plugin']}; pods keep their network", both, 60)
    if move.plugin == CILIUM:
        change = f"use UDP port {cilium_rules.tunnel_port(host)} for Cilium's tunnel; the cluster keeps that port"
        yield work(change, f"it cannot share {move.unwanted['plugin']}'s; firewalls between the nodes must allow it", 0)
    if move.renumbers:
        yield work(f"route {' and '.join(move.subnets)}, and restart kube-proxy", both, 30)
    if _switches(move)["holds_agents"]:
        change = "give calico-node the new subnet and the update strategy OnDelete, if nothing else in it changes"
        yield work(change, "each of its pods is then replaced while its node is drained", 15)
    if move.entry["ranges"]:
        yield work("restart the controller managers without allocation of pod CIDRs", both, 30)


def _after(move: Move) -> Iterator[Work]:
    last = "from here on, the old values no longer lead back"
    if move.plugin == CILIUM:
        change = "restart Cilium's agents with the inventory's values, one node at a time"
        yield work(change, "they then enforce NetworkPolicies", 120)
    if move.replaces_plugin:
        old = move.unwanted["plugin"]
        objects = move.entry["objects"].get(old, ())
        listed = f"{counted(len(objects), 'API object')}, " if objects else ""
        yield work(f"remove {old}: its {listed}files, interfaces, routes and firewall rules", last, 30)
    else:
        change = f"give the controller managers, kube-proxy and {move.plugin} only {','.join(move.wanted['subnets'])}"
        yield work(change, last, 60)
