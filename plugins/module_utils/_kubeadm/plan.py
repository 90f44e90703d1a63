# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides what kubeadm has to do on a node (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

from .._core.plan import Plan, Refused, Step
from .._version.skew import POLICY
from .._version.version import KubeVersion
from . import state

if TYPE_CHECKING:
    from .._core.node_model import Kubernetes, MarkerData

INIT = "init"
JOIN = "join"
RESET = "reset"

RESUME = "resume"

# What to remove from the cluster before a node rejoins: nothing, its Ready condition, or its Node and etcd member.
NOTHING = "nothing"
READINESS = "readiness"
MEMBER = "member"


@dataclass(frozen=True)
class Known:
    """What the cluster knows about a joining node, queried on a healthy control plane."""

    node: bool
    etcd_member: bool
    etcd_voter: bool = False


def plan_init(observed: Kubernetes, node_name: str, on_partial: str) -> Plan:
    """Plan the steps that make this node the first control plane.

    observed is what probe_kubernetes returns.
    """
    if observed["state"] == state.ABSENT:
        return _one(INIT, node_name, "Kubernetes is not set up on this node")
    if observed["state"] == state.COMPLETE:
        return _already(observed, node_name, state.CONTROL_PLANE)
    on_partial = _spared(observed, on_partial)
    if on_partial == RESET:
        return _partial(observed, node_name, INIT, on_partial)
    if observed["markers"]["unfinished"] == JOIN:
        return _refused(
            "partial_join",
            observed,
            "this node was joining an existing cluster: finish the join, or set kubeops_on_partial=reset",
        )
    if _only_files(observed, INIT):
        return _one(INIT, node_name, "an earlier kubeadm init stopped before etcd started, so it is safe to retry")
    return _partial(observed, node_name, INIT, on_partial)


def plan_join(observed: Kubernetes, node_name: str, role: str, on_partial: str, known: Known | None) -> Plan:
    """Plan the steps that join this node with the given role.

    known is None until a control plane has been queried.
    """
    if observed["state"] == state.COMPLETE:
        return _already(observed, node_name, role)
    if observed["state"] == state.ABSENT:
        return _plan_join_of_bare_node(observed, node_name, on_partial, known)
    on_partial = _spared(observed, on_partial)
    if on_partial == RESET:
        return _partial(observed, node_name, JOIN, on_partial)
    return _plan_join_without_reset(observed, node_name, on_partial, known)


def _plan_join_without_reset(observed: Kubernetes, node_name: str, on_partial: str, known: Known | None) -> Plan:
    if observed["markers"]["unfinished"] == INIT:
        return _refused(
            "partial_init",
            observed,
            "this node was bootstrapping a new cluster: set kubeops_on_partial=reset to discard that and join",
        )
    if known is not None and not (known.node or known.etcd_member) and _only_files(observed, JOIN):
        return _one(JOIN, node_name, "an earlier join stopped before the node registered, so it is safe to retry")
    if known is not None and not known.etcd_member and _has_member_data(observed["markers"]):
        # Its etcd would start as a member that was removed, and exit.
        return _refused(
            "removed_etcd_member",
            observed,
            "set kubeops_on_partial=reset to reset this node first; its etcd data is moved aside",
            evidence=f"this node has etcd member data, but {node_name} is not a member of the etcd cluster",
        )
    return _partial(observed, node_name, JOIN, on_partial)


def _has_member_data(markers: MarkerData) -> bool:
    """The data of an etcd service is no reason to reset the node."""
    return bool(markers["etcd_data"] and not markers.get("etcd_service"))


def forget(observed: Kubernetes, on_partial: str) -> str:
    """Return what to remove from the cluster: kubeadm refuses to join under the name of a Ready Node.

    https://github.com/kubernetes/kubernetes/blob/v1.36.0/cmd/kubeadm/app/cmd/phases/join/kubelet.go
    """
    on_partial = _spared(observed, on_partial)
    if on_partial == RESET:
        return MEMBER
    return READINESS if on_partial == RESUME and observed["state"] == state.PARTIAL else NOTHING


def empties(planned: Plan) -> bool:
    """Tell whether the node is reset first."""
    return RESET in [step.action for step in planned.steps]


def keeps_etcd(observed: Kubernetes, planned: Plan, known: Known | None) -> bool:
    """Tell whether a resumed join keeps a finished etcd member: it is a voter and has its manifest and data."""
    markers = observed["markers"]
    finished = known is not None and known.etcd_voter and "etcd" in markers["manifests"] and markers["etcd_data"]
    return bool(finished) and not empties(planned)


def refuse_unconfirmed(observed: Kubernetes, confirm: str, cluster_name: str, cluster: str) -> tuple[Refused, ...]:
    """Resetting a former cluster member needs the same confirmation as a restore.

    cluster: which one that is, as an operator recognises it.
    """
    if not state.was_member(observed["markers"]) or (confirm and confirm == cluster_name):
        return ()
    return (
        Refused(
            "reset_of_a_member",
            f"this node was a member of {cluster}; it is only partially set up: {'; '.join(observed['evidence'])}",
            "kubeops_confirm",
            "repair it with kubeops_on_partial=resume, which deletes nothing; to reset it anyway, run with "
            f"-e kubeops_on_partial=reset -e kubeops_confirm={cluster_name}",
        ),
    )


def _spared(observed: Kubernetes, on_partial: str) -> str:
    """A working control plane is resumed, never reset, unless a reset has already begun."""
    markers = observed["markers"]
    spared = on_partial == RESET and state.works(markers) and markers["unfinished"] != RESET
    return RESUME if spared else on_partial


def needs_cluster(plan: Plan) -> bool:
    """Whether a healthy control plane is needed to evaluate or apply a join plan."""
    return any(step.action == JOIN for step in plan.steps) or any(
        refusal.rule == "partial_node" for refusal in plan.refusals
    )


def refuse_newer(programs: Mapping[str, str], server: str) -> tuple[Refused, ...]:
    """No binary on a joining node may have a newer minor than the API servers; unparsable versions are ignored.

    programs: versions of kubelet and kubeadm on the node, as they print them.
    """
    try:
        cluster = KubeVersion.parse(server)
        newer = [
            f"{name} {version}" for name, version in programs.items() if KubeVersion.parse(version).line > cluster.line
        ]
    except ValueError:
        return ()
    if not newer:
        return ()
    return (
        Refused(
            "newer_than_cluster",
            f"the node has {' and '.join(newer)}, but the API servers run {server}; a node must not be newer: {POLICY}",
            "kubeops_version",
            f"upgrade the cluster first, or set kubeops_version to {cluster} and enable "
            "kubernetes_packages_allow_version_change to install that version on the node",
        ),
    )


def leftovers(observed: Kubernetes) -> bool:
    """Whether kubeadm's preflight checks would fail on the leftovers of an earlier attempt."""
    return bool(observed["state"] == state.PARTIAL)


def _plan_join_of_bare_node(observed: Kubernetes, node_name: str, on_partial: str, known: Known | None) -> Plan:
    if known is not None and known.etcd_member and on_partial != RESET:
        return _refused(
            "stale_etcd_member",
            observed,
            "if the old machine is permanently gone, set kubeops_on_partial=reset to remove its etcd member, if "
            "quorum allows",
            evidence=f"Kubernetes is not set up on this node, but etcd still lists {node_name} as a member",
        )
    return _one(JOIN, node_name, "Kubernetes is not set up on this node")


def _one(action: str, node_name: str, reason: str) -> Plan:
    return Plan(
        steps=(Step(action, node_name, reason),),
        before={"node": node_name, "kubernetes": state.ABSENT},
        after={"node": node_name, "kubernetes": state.COMPLETE},
    )


def _already(observed: Kubernetes, node_name: str, role: str) -> Plan:
    if observed["role"] != role:
        return _refused(
            "other_role",
            observed,
            f"move the host to the group of {observed['role'].replace('_', ' ')}s, or remove it from its cluster first",
            evidence=f"this node is already a {observed['role'].replace('_', ' ')}, not a {role.replace('_', ' ')}",
            variable="inventory groups",
        )
    if observed["node_name"] and observed["node_name"] != node_name:
        return _refused(
            "other_name",
            observed,
            f"set kubeops_node_name: {observed['node_name']}",
            evidence=f"this node is registered as {observed['node_name']}, not as {node_name}",
            variable="kubeops_node_name",
        )
    return Plan()


def _partial(observed: Kubernetes, node_name: str, action: str, on_partial: str) -> Plan:
    evidence = "; ".join(observed["evidence"])
    if on_partial == RESUME:
        plan = _one(action, node_name, f"resume an unfinished run: {evidence}")
    elif on_partial == RESET:
        again = _one(action, node_name, "start over on a clean node")
        plan = Plan(
            (Step(RESET, node_name, f"requested by kubeops_on_partial: {evidence}"), *again.steps), (), "", again.after
        )
    else:
        return _refused(
            "partial_node",
            observed,
            state.WAY_OUT,
        )
    return Plan(plan.steps, (), {"node": node_name, "kubernetes": state.PARTIAL}, plan.after)


def _only_files(observed: Kubernetes, operation: str) -> bool:
    """Our own init or join left certificates, kubeconfigs or manifests, but etcd never wrote a byte."""
    markers = observed["markers"]
    return markers["unfinished"] == operation and not state.has_stacked_etcd_data(markers)


def _refused(
    rule: str, observed: Kubernetes, fix: str, *, evidence: str = "", variable: str = "kubeops_on_partial"
) -> Plan:
    seen = evidence or "; ".join(observed["evidence"])
    return Plan(refusals=(Refused(rule, seen, variable, fix),))
