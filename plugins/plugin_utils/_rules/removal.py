# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Node removal: which nodes may be removed, in which order, and the remaining steps for each (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from ...module_utils._core.errors import Refusal
from ...module_utils._etcd.model import Member
from ...module_utils._etcd.quorum import find, quorum, why_not_remove
from ...module_utils._network.cni.installed import MOVE_CILIUM
from .._plan.decide import Change

STAGE = "remove_node"
DRAIN_SECONDS = 30


@dataclass(frozen=True)
class Leaving:
    """A host to remove.

    host: its inventory name. node: its Node name. answers: whether it is reachable. authority: hash of the cluster CA
    on the host; empty if it has none. dirty: whether a reset would remove anything. serving: whether its API
    server is ready and its kubelet is healthy.
    """

    host: str
    node: str
    addresses: tuple[str, ...] = ()
    answers: bool = True
    authority: str = ""
    dirty: bool = True
    serving: bool = False


@dataclass(frozen=True)
class Cluster:
    """The cluster, as seen from a remaining control plane node.

    authority: hash of the cluster CA. endpoint: the control plane endpoint, host:port. nodes: Node names, with whether
    each kubelet works. control_planes: the control plane nodes among them. members: the stacked etcd members; empty
    with external etcd. cilium_endpoints: where Cilium's agents reach the API, if not at its Service.
    """

    authority: str = ""
    endpoint: str = ""
    nodes: Mapping[str, bool] = field(default_factory=dict)
    control_planes: frozenset[str] = frozenset()
    members: tuple[Member, ...] = ()
    cilium_endpoints: Sequence[str] = ()


@dataclass(frozen=True)
class Turn:
    """The remaining steps for one host.

    balanced: its API server may have clients. drained: it must be drained. stopped: its API server must be stopped.
    member: its etcd member ID, or empty. registered: it has a Node object. cleaned: it must be reset. works: its etcd
    member is healthy, or its kubelet if it has no member. restartable: its API server is started after a failure,
    even if an earlier run stopped it.
    """

    host: str
    node: str
    balanced: bool = False
    drained: bool = False
    stopped: bool = False
    member: str = ""
    registered: bool = False
    cleaned: bool = False
    works: bool = False
    restartable: bool = False


def plan(leaving: Sequence[Leaving], cluster: Cluster, single: bool = False) -> list[Turn]:
    """Return the removals in order; raises Refusal. single: whether a single control plane node may remain.

    Failed nodes are removed first, because removing a failed member makes quorum easier to keep.
    """
    for leaver in leaving:
        _refuse_other_cluster(leaver, cluster)
        _refuse_split_brain(leaver, cluster)
        _refuse_endpoint(leaver, cluster)
    turns = sorted((_turn(machine, cluster) for machine in leaving), key=lambda turn: (bool(turn.member), turn.works))
    _refuse_lost_quorum(turns, cluster.members)
    if not single:
        _refuse_single(turns, cluster)
    return turns


def changes(turns: Iterable[Turn]) -> Iterator[Change]:
    """The removals as plan entries."""
    for turn in turns:
        lines = (
            (turn.balanced, "remove its API server from the load balancers", "API requests must not fail", 5),
            (turn.drained, "drain the node", "its pods must move to other nodes", DRAIN_SECONDS),
            (turn.stopped, "stop its API server", "it must leave the Service kubernetes", 5),
            (bool(turn.member), "remove its etcd member", "a stopped member still counts towards quorum", 5),
            (turn.registered, "delete its Node object", "the node is being removed", 5),
            (turn.cleaned, "remove Kubernetes from the machine", "the node is being removed", 15),
        )
        for due, change, reason, seconds in lines:
            if due:
                yield Change(STAGE, turn.host, change, reason, seconds)


def arithmetic(members: Sequence[Member], leaves: Member) -> str:
    """Describe the quorum before and after a member is removed."""
    voters = [member for member in members if not member.is_learner]
    others = [member for member in voters if member.id != leaves.id]
    healthy, left = (sum(member.works for member in some) for some in (voters, others))
    now = f"{len(voters)} members, {healthy} healthy"
    if healthy < quorum(len(voters)):
        return f"{now}, {quorum(len(voters))} are needed for any change"
    name = leaves.name or leaves.id
    return f"{now}; without {name} {left} of {len(others)} would be healthy, {quorum(len(others))} are needed"


def _turn(leaver: Leaving, cluster: Cluster) -> Turn:
    alive = cluster.nodes.get(leaver.node, False)
    own = _member(leaver, cluster.members)
    return Turn(
        host=leaver.host,
        node=leaver.node,
        balanced=alive and leaver.node in cluster.control_planes,
        drained=alive,
        stopped=alive and leaver.answers and leaver.node in cluster.control_planes,
        member=own.id if own else "",
        registered=leaver.node in cluster.nodes,
        cleaned=leaver.answers and leaver.dirty,
        works=own.works if own else alive,
        restartable=leaver.answers and leaver.node in cluster.control_planes and bool(own or not cluster.members),
    )


def _member(leaver: Leaving, members: Sequence[Member]) -> Member | None:
    """Find the member by name, or else by address: a member that never started has no name."""
    named = [member for member in members if member.name == leaver.node]
    return find(named or members, leaver.node, leaver.addresses[0] if leaver.addresses else leaver.node)


def _refuse_other_cluster(leaver: Leaving, cluster: Cluster) -> None:
    if leaver.authority and cluster.authority and leaver.authority != cluster.authority:
        raise Refusal(
            f"{leaver.host} belongs to another cluster",
            f"its cluster CA has the hash {leaver.authority[:12]}, but this cluster's CA has {cluster.authority[:12]}",
            f"correct the address of {leaver.host} in the inventory, or use the inventory of its own cluster",
            rule="remove.other_cluster",
        )


def _refuse_split_brain(leaver: Leaving, cluster: Cluster) -> None:
    """A ready API server has an etcd with a quorum, to which a healthy kubelet reports."""
    if leaver.serving and cluster.members and not (_turn(leaver, cluster).works or cluster.nodes.get(leaver.node)):
        raise Refusal(
            f"{leaver.host} seems to run a separate etcd cluster (split brain), whose data would be deleted",
            "its API server is ready, but the other nodes see neither a healthy etcd member nor a Ready Node there",
            "follow docs/disaster_recovery.md#split-brain. To remove it anyway, stop its kubelet and run again",
            rule="remove.split_brain",
        )


def _refuse_endpoint(leaver: Leaving, cluster: Cluster) -> None:
    """Refuse to remove the node that serves the cluster's endpoint or Cilium's, unless it is already down."""
    names = (leaver.node, *leaver.addresses) if cluster.nodes.get(leaver.node) else ()
    used = (cluster.endpoint, *cluster.cilium_endpoints)
    served = [endpoint for endpoint in used if endpoint.rpartition(":")[0].strip("[]") in names]
    if cluster.endpoint in served:
        raise Refusal(
            f"removing {leaver.host} would make the API unreachable for all nodes",
            f"the control plane endpoint is {cluster.endpoint}, an address of {leaver.host}",
            "first run move_endpoint to switch to an address that does not depend on one machine",
            rule="remove.endpoint",
        )
    if served:
        raise Refusal(
            f"removing {leaver.host} would make the API unreachable for Cilium",
            f"its agents connect to {served[0]}, an address of {leaver.host}",
            MOVE_CILIUM,
            rule="remove.cilium",
        )


def _refuse_lost_quorum(turns: Iterable[Turn], members: Sequence[Member]) -> None:
    left = {member.id: member for member in members}
    for turn in turns:
        own = left.get(turn.member)
        if own is None:
            continue
        present = list(left.values())
        if not own.is_learner and why_not_remove(present, own.id):
            down = [member.name or member.id for member in present if not member.works and member is not own]
            raise Refusal(
                f"etcd would lose its quorum without {turn.host}",
                arithmetic(present, own),
                f"first repair or remove the unhealthy members: {', '.join(down) or own.name}",
                rule="remove.quorum",
            )
        del left[own.id]


def _refuse_single(turns: Sequence[Turn], cluster: Cluster) -> None:
    """Prevent an accidental loss of high availability. With one of two nodes down, it is already lost."""
    working = {name for name in cluster.control_planes if cluster.nodes.get(name)}
    left = working - {turn.node for turn in turns}
    if len(left) == 1 and len(working) > 1:
        raise Refusal(
            f"{next(iter(left))} would be the only control plane node left, and a single point of failure",
            f"{len(working)} control plane nodes are working; removing {', '.join(sorted(working - left))} leaves 1",
            "first add another control plane node (add_nodes), or accept this with -e "
            "remove_node_single_control_plane=true",
            rule="remove.single_control_plane",
        )
