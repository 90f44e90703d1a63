# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Node removal: the refusals, the steps for each node, and the load balancers to update."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict, replace
from typing import TYPE_CHECKING, Any, TypedDict, cast

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._etcd.model import Member
from ....module_utils._network.load_balancer.kind import LOCAL
from ..._inventory.cluster_nodes import cluster_nodes
from ..._rules import removal
from ..._run import local_balancers
from ..._run.control_plane import ControlPlanes
from ..._run.host import LEAVING, Host, named, unique
from ..._run.inputs import PerHost, Result
from ..._run.maintenance import Disruption, Maintenance
from ..._run.step import Steps, procedure
from ..etcd.etcd import listed

if TYPE_CHECKING:
    from ....module_utils._core.node_model import NodeFacts

CONTROL_PLANE = "control_plane"


class Turn(TypedDict):
    """Tasks also get the other fields of removal.Turn."""

    node: str
    balanced: bool
    stopped: bool
    names: list[str]
    balancers: list[str]
    cordoned: list[str]


class Plan(TypedDict):
    """turns: one for each host to remove. drained: Nodes to drain. taking_part: hosts with any task.

    balancers: remaining hosts whose haproxy may list a removed node. silent: unreachable hosts to remove.
    deaf: unreachable load balancers. control_planes: how many remain. changes: the steps for display.
    """

    turns: list[Turn]
    drained: list[str]
    balancers: list[str]
    silent: list[str]
    deaf: list[str]
    taking_part: list[str]
    control_planes: int
    asked: str
    changes: list[dict[str, Any]]


def leaving(host: Host) -> list[str]:
    """Hosts that are to leave."""
    return unique(named(host[LEAVING]))


def machines(host: Host) -> dict[str, dict[str, Any]]:
    """The hosts that leave, as the filter cluster_nodes returns them, with the names that the cluster knows."""
    live = host.live.get("kept") or {}
    known = {name: live.get(name, {}).get("kubeops_node_name") for name in leaving(host)}
    return {node["host"]: {**node, "name": known[node["host"]] or node["name"]} for node in _nodes(host, leaving(host))}


def _nodes(host: Host, names: list[str]) -> list[dict[str, Any]]:
    return cluster_nodes(names, host.hostvars)


def request(host: Host, *, identity: Result) -> None:
    """What can be refused without asking the cluster."""
    name, confirm, going = host["kubeops_cluster_name"], host["kubeops_confirm"], leaving(host)
    if confirm != name:
        raise Refusal(
            "Removing a node must be confirmed with the cluster's name",
            f"this is {identity['text']}; kubeops_confirm is {json.dumps(confirm)}; "
            f"{listed(going)} would be removed from it",
            f"run with -e kubeops_confirm={name}",
        )
    if not host.group(CONTROL_PLANE):
        raise Refusal(
            "removing the last control plane node would destroy the cluster",
            f"the group control_plane has {len(host.variables['groups'][CONTROL_PLANE])} host(s); without "
            f"{listed(going)} none is left",
            "first add another one (add_nodes); to delete the cluster, run reset_cluster",
            rule="remove.last_control_plane",
        )
    members = [name for name in host.variables["groups"].get("etcd") or () if name in going]
    if members:
        raise Refusal(
            f"{listed(members)} also runs an external etcd member, which this playbook does not remove",
            "the host is in the group etcd",
            "first remove the etcd member (docs/external_etcd.md), and remove the host from that group",
            rule="remove.external_etcd",
        )
    _refuse_limit(host)


def _refuse_limit(host: Host) -> None:
    """Load balancers outside of the run would go on sending clients to what is gone."""
    needed = unique(going := leaving(host), host.group(CONTROL_PLANE), host.group("load_balancers"), _local(host))
    in_run = set(host["ansible_play_hosts_all"])
    left_out = [name for name in needed if name not in in_run]
    if left_out:
        raise Refusal(
            "all control plane nodes and load balancers must be part of the run",
            f"--limit leaves out {listed(left_out)}",
            f"run without --limit: only {listed(going)} will be removed",
            rule="remove.limit",
        )


def refuse_two_plans(host: Host) -> None:
    """A person signs one plan; to replace a control plane takes two."""
    if host.get("kubeops_approvers") and not host["ansible_check_mode"]:
        raise Refusal(
            "replacing a control plane node needs two signed plans, one for the removal and one for the join",
            "kubeops_approvers is set",
            "run remove_node with a signed plan, then add_nodes with another one",
            rule="replace.approval",
        )


def doubts(host: Host, *, queried: Result) -> dict[str, Any]:
    """Names of Nodes that are Ready although no healthy kubelet was observed.

    Either only Ansible cannot reach their hosts, or these were powered off or reinstalled a moment ago.
    """
    ready = {node["name"] for node in _facts(queried)["nodes"] if node["ready"]}
    unseen = [node["name"] for name, node in machines(host).items() if not _kubelet_works(host.node_of(name))]
    return {"names": [name for name in unseen if name in ready]}


def _kubelet_works(facts: NodeFacts) -> bool:
    return bool((facts.get("kubernetes") or {}).get("kubelet_healthy"))


def _facts(queried: Result) -> Mapping[str, Any]:
    """The cluster facts from a remaining control plane; refuses if there are none."""
    if queried.get("failed") or "ansible_facts" not in queried:
        raise Refusal(
            "none of the remaining control plane nodes can be queried",
            queried.get("seen") or queried.get("msg") or "none responded",
            "bring one back; if etcd has lost its quorum, run rescue_etcd; if none of them has joined yet, run "
            "add_nodes first",
            rule="remove.nobody_to_ask",
        )
    found: Mapping[str, Any] = queried["ansible_facts"]["kubeops_cluster"]
    return found


def cluster(host: Host, queried: Result, kubelets: Result) -> removal.Cluster:
    """The cluster as the planner wants it."""
    facts, asked = _facts(queried), queried["control_plane"]
    silent = kubelets.get("nodes", {}).get("silent", ())
    return removal.Cluster(
        authority=_authority(host.node_of(asked)),
        endpoint=facts["endpoint"],
        nodes={node["name"]: node["ready"] and node["name"] not in silent for node in facts["nodes"]},
        control_planes=frozenset(node["name"] for node in facts["nodes"] if "control-plane" in node["roles"]),
        members=tuple(map(_member, facts["etcd_members"])),
        cilium_endpoints=host.live.get("cilium_endpoints", ()),
    )


def _authority(node: NodeFacts) -> str:
    return str((node.get("kubernetes") or {}).get("cluster_ca") or "")


def _member(fields: Mapping[str, Any]) -> Member:
    same = ("id", "name", "is_learner", "healthy")
    urls = (tuple(fields["peer_urls"]), tuple(fields["client_urls"]))
    own = {name: fields[name] for name in same}
    return Member(**own, peer_urls=urls[0], client_urls=urls[1], full=fields["works"] and not fields["healthy"])


def plan(host: Host, *, queried: Result, kubelets: Result, resets: PerHost) -> Plan:
    """The removal plan, from the results of cluster_facts, stale_nodes and the dry runs of the resets."""
    _refuse_failed(host)
    if host.live.get("rotating_ca") and named(host["remove_node_returning"]):
        raise Refusal(
            "the replacement could not join, because a CA rotation is unfinished",
            "kube-controller-manager uses the rotation's temporary flags",
            "run rotate_ca again to finish it. If the old node is lost, run remove_node before, and add_nodes after",
            rule="rotation.unfinished",
        )
    found = cluster(host, queried, kubelets)
    going, balancers = machines(host), _balancers(host, queried["control_plane"])
    nodes = [_leaving(host, node, resets[name]) for name, node in going.items()]
    turns = removal.plan(nodes, found, host.yes("remove_node_single_control_plane"))
    staying = [name for name in balancers if _balances(host, name, found)]
    if not staying:
        turns = [replace(turn, balanced=False) for turn in turns]
    to_update = staying if set(going) & set(host.variables["groups"][CONTROL_PLANE]) else []
    return {
        "turns": [
            {
                **cast("Turn", asdict(turn)),
                "names": [turn.host, *going[turn.host]["addresses"]],
                "balancers": _to_notify(host, staying, turns[place:]) if turn.balanced and not _local(host) else [],
                "cordoned": [
                    later.node for later in turns[place:] if later.registered and (later.drained or later.cleaned)
                ],
            }
            for place, turn in enumerate(turns)
        ],
        "drained": [turn.node for turn in turns if turn.drained],
        "balancers": to_update,
        "silent": [name for name in going if not host.node_of(name)],
        "deaf": [name for name in balancers if to_update and not host.node_of(name)],
        "taking_part": unique(leaving(host), staying, _members(host, found)),
        "control_planes": len(found.control_planes - {turn.node for turn in turns}),
        "asked": queried["control_plane"],
        "changes": [change.as_dict() for change in removal.changes(turns)],
    }


def _refuse_failed(host: Host) -> None:
    failed = [name for name in leaving(host) if name not in host["ansible_play_hosts"]]
    if failed:
        raise KubeopsError(f"{listed(failed)} failed (see the errors above), so nothing was removed")


def _leaving(host: Host, node: Mapping[str, Any], reset: Result) -> removal.Leaving:
    facts = host.node_of(node["host"])
    return removal.Leaving(
        host=node["host"],
        node=node["name"],
        addresses=tuple(node["addresses"]),
        answers=bool(facts),
        authority=_authority(facts),
        dirty=not reset or bool(reset.get("plan")),
        serving=_kubelet_works(facts) and bool(facts["kubernetes"].get("api_ready")),
    )


def _members(host: Host, found: removal.Cluster) -> list[str]:
    """Control planes that are reachable and part of the cluster."""
    here = [name for name in host.group(CONTROL_PLANE) if host.node_of(name)]
    return [node["host"] for node in _nodes(host, here) if node["name"] in found.nodes]


def _local(host: Host) -> list[str]:
    """The nodes whose local load balancer has a host that leaves as a backend."""
    return local_balancers.hosts(host) if set(leaving(host)) & set(host["groups"][CONTROL_PLANE]) else []


def _balancers(host: Host, staying: str) -> list[str]:
    """Hosts that may have a haproxy of ours. One that stays knows what the cluster has."""
    if local_balancers.in_use(host):
        return _local(host)
    kind = host.hostvars[staying].get("kubeops_load_balancer") or host.setting("kubeops_load_balancer")
    return (host.group("load_balancers") or host.group(CONTROL_PLANE)) if kind == "haproxy" else []


def _balances(host: Host, name: str, found: removal.Cluster) -> bool:
    """A control plane that has not joined yet has no haproxy of ours."""
    if local_balancers.in_use(host):
        return host.node_of(name).get("load_balancer") == LOCAL
    return _has_program(host, name, "haproxy") and (
        name in host.group("load_balancers") or name in _members(host, found)
    )


def _has_program(host: Host, name: str, program: str) -> bool:
    return "path" in ((host.node_of(name).get("binaries") or {}).get(program) or {})


def _to_notify(host: Host, staying: list[str], turns: list[removal.Turn]) -> list[str]:
    """Load balancers that may still send clients to a host: the remaining ones, and those not yet removed."""
    own = [] if host.group("load_balancers") else [turn.host for turn in turns if turn.balanced and turn.cleaned]
    return unique(staying, own)


def next_steps(host: Host, *, decided: Plan) -> dict[str, str]:
    """What the user has to do now."""
    silent, deaf = decided["silent"], decided["deaf"]
    gone = [name for name in leaving(host) if name not in named(host["remove_node_returning"])]
    lines = {
        f"Now delete these hosts from the inventory: {listed(gone)}.": gone,
        f"{listed(silent)} was unreachable, so the machine was not reset. Keep it powered off, or run remove_node "
        "again when it is reachable: otherwise its kubelet registers the node again.": silent,
        f"{listed(deaf)} was unreachable. When it is back, run create_cluster to update its load balancer.": deaf,
        "Two control planes are left, so the cluster cannot tolerate the failure of either: add another one.": gone
        and decided["balancers"]
        and decided["control_planes"] == 2,
    }
    return {"text": " ".join(line for line, due in lines.items() if due)}


def disruption(host: Host, turn: Turn) -> Disruption | None:
    """The plan has checked that the cluster can spare the node permanently, and the node may be down."""
    due = turn["stopped"] or turn["balancers"] or (turn["balanced"] and local_balancers.in_use(host))
    return Disruption(node=turn["node"], repair=True, load_balancers=turn["balancers"]) if due else None


def begin(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any], *, turn: Turn) -> Mapping[str, Any]:
    """Take the node's API server out of service."""
    if found := disruption(host, turn):
        Maintenance(nodes, host, host.name, found).begin()
    return {}


def abort(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any], *, turn: Turn) -> Mapping[str, Any]:
    """Put it back into service after a failed removal."""
    if found := disruption(host, turn):
        Maintenance(nodes, host, host.name, found).abort()
    return {}


STEPS: Steps = {
    "removal_begin": procedure("remove_node", begin),
    "removal_abort": procedure("remove_node", abort),
}
