# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One plan for a run: what is to change on which host, and which hosts have nothing to do (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from typing import Any

from ...module_utils._core import paths
from ...module_utils._core.finding import some
from ...module_utils._host.files.plan import DAEMON_RELOAD, MISSING, REMOVE
from ...module_utils._network.cni.bridge import ADDS_RETRY
from ...module_utils._network.dns.cache import UNUSED
from ...module_utils._operations.old_copies.plan import EARLY
from . import typical

COMPLETE = "complete"
# The host column of a cluster-wide change.
CLUSTER = "cluster"
VERIFY = "cluster_verify"
BACKUPS = "etcd_backup"
NOT_CHECKED = "drift could not be checked"
# Rules of the compared modules that no earlier step of the run can satisfy.
REFUSED_SETTINGS = (
    "kubelet.drain",
    "settings.rejected",
    "settings.lost",
    "manual_settings",
    "apply.argo_cd",
    "apply.conflict",
    "network.unmanaged",
    "kube_proxy.calico",
    "network.cilium",
    "network.cilium_images",
    "network.cilium_ipam",
    "network.cilium_kernel",
    "network.cilium_skew",
    "network.cilium_unmanaged",
    "rotation.unfinished",
    "runtime.in_use",
    "runtime.class",
    "network_policies.left_out",
)
# Old copies expire, and each release has a new program for the timer, without a change of the inventory. So this is not
# drift. check_cluster reports a missing timer.
OLD_COPIES, RENEWAL = HOUSEKEEPING = "old_copies", "renew_certificates"
# Files that hosts of an earlier release lack, with their reason in the plan. The inventory has not changed, so adding
# one is not drift. A file with other content is.
ADDITIONS = {
    paths.CNI_CLEANUP: "deletes CNI results that a power cut has left empty; restarts nothing",
    paths.KEEPALIVED_RETRY: ADDS_RETRY,
    paths.TMPFILES: "removes old copies of replaced files when they expire; restarts nothing",
    paths.LOGIND: "lets the kubelet delay a shutdown; restarts nothing",
}
# The parts that write them, and reload systemd for them.
POLICIES = ("node_policy", "load_balancer_policy")
# Nodes that are only in the cluster or only in the inventory. They are reported, but never changed.
MEMBERSHIP = "membership"
MEMBERSHIP_RULES = ("node_unknown", "node_missing")
# Results that need action although the module reports no change: verification findings, unreachable pods, and services
# that an interrupted run did not restart.
FINDINGS = ("findings", "pods", "unverified", "restarts_due")
# Stages that configure a node of the cluster. No role before them depends on what they change.
AFTER_SETUP = ("control_plane", "worker", "cni", VERIFY, BACKUPS, *HOUSEKEEPING)


@dataclass(frozen=True)
class Change:
    """One line of the plan.

    stage: the role that makes the change. seconds: how long that typically takes. drift: whether something is known to
    differ from the inventory.
    """

    stage: str
    host: str
    change: str
    reason: str
    seconds: int = 0
    drift: bool = True

    @property
    def is_routine(self) -> bool:
        """Whether it only installs or updates the renewal timer, or removes a copy that expires by default."""
        return self.stage in HOUSEKEEPING and not self.drift and not self.reason.endswith(EARLY)

    def as_dict(self) -> dict[str, Any]:
        """For results and files."""
        return asdict(self)


@dataclass(frozen=True)
class Node:
    """A host of the run.

    state: absent, partial or complete, as in node_facts; empty for a host that is not a node, such as a load balancer.
    lacks: what a complete node is missing. unsure: what only its roles can check. parts: results of node_compare by
    name; None if it did not run.
    """

    host: str
    role: str
    state: str = ""
    lacks: Sequence[str] = ()
    unsure: Sequence[str] = ()
    parts: Mapping[str, Mapping[str, Any]] | None = None


@dataclass(frozen=True)
class Plan:
    """due: hosts with changes; whole: whether the cluster-wide steps and the verification must run.

    setup: the due hosts whose kernel, runtime, packages or load balancer may have to change.
    """

    changes: tuple[Change, ...] = ()
    due: tuple[str, ...] = ()
    whole: bool = False
    setup: tuple[str, ...] = ()


def decide(
    nodes: Sequence[Node],
    cluster: Mapping[str, Mapping[str, Any]] | None,
    roles: Mapping[str, str],
    beside: Iterable[Change] = (),
    membership: Iterable[Change] = (),
) -> Plan:
    """Build the plan from the comparison results.

    cluster: the cluster-wide parts; None if they did not run. roles: the role of each part. beside: changes of hosts
    that were not compared. membership: nodes that are only in the cluster or only in the inventory.
    """
    changes = [*(change for node in nodes for change in _of_node(node, roles)), *beside]
    follow = _followers(nodes)
    changes += follow
    due = {change.host for change in changes}
    early = {change.host for change in changes if change.stage not in AFTER_SETUP}
    setup = tuple(node.host for node in nodes if node.host in early or (node.host in due and not _is_compared(node)))
    changes += [change for name, part in (cluster or {}).items() for change in _of_part(CLUSTER, roles[name], part)]
    if cluster is None and not changes:
        reason = "full verification was requested, or cluster-wide drift could not be checked"
        changes.append(Change(VERIFY, CLUSTER, "verify the cluster", reason, typical.seconds(VERIFY), drift=False))
    whole = bool(changes)
    changes = sorted([*changes, *membership], key=lambda change: typical.place(change.stage))
    return Plan(tuple(changes), tuple(node.host for node in nodes if node.host in due), whole, setup)


def refusals(nodes: Sequence[Node]) -> list[str]:
    """Why settings cannot be applied, with the hosts.

    Workers were compared with the cluster's current kubelet configuration. If that changes, they decide in their turn.
    """
    parts = [(node, part) for node in nodes for part in (node.parts or {}).values()]
    pending = any(part.get("kubelet_config_changed") for __, part in parts)
    hosts: dict[str, list[str]] = {}
    for node, part in parts:
        of_runtime = part is (node.parts or {}).get("container_runtime_files")
        if part.get("rule") in REFUSED_SETTINGS and (of_runtime or not (pending and node.role == "worker")):
            hosts.setdefault(part["msg"], []).append(node.host)
    return [f"{some(names)}: {message}" for message, names in hosts.items()]


def cluster_refusals(cluster: Mapping[str, Mapping[str, Any]] | None) -> list[str]:
    """Why cluster-wide settings cannot be applied."""
    return [part["msg"] for part in (cluster or {}).values() if part.get("rule") in REFUSED_SETTINGS]


def _is_compared(node: Node) -> bool:
    """Whether the node is complete, and its comparison shows everything that its roles would change."""
    parts = (node.parts or {}).values()
    sound = bool(parts) and not any(part.get("failed") for part in parts)
    return sound and node.state == COMPLETE and not node.lacks and not node.unsure


def unlisted_nodes(nodes: Iterable[str]) -> Iterator[Change]:
    """Nodes of the cluster that are not in the inventory."""
    change = "none: add it to the inventory, then keep it or run remove_node"
    return (
        Change(MEMBERSHIP, node, change, "the node is in the cluster, but not in the group control_plane or workers")
        for node in nodes
    )


def unjoined_hosts(hosts: Iterable[str]) -> Iterator[Change]:
    """Unreachable inventory hosts that have not joined the cluster."""
    change = "none: start it and run add_nodes, or remove it from the inventory"
    return (
        Change(
            MEMBERSHIP, host, change, "the host is in the inventory, but is unreachable and has not joined the cluster"
        )
        for host in hosts
    )


def _change(stage: str, host: str, change: str, reason: str) -> Change:
    seconds = 1 if stage in HOUSEKEEPING else typical.seconds(stage)  # files, not a renewal
    return Change(stage, host, change, reason, seconds)


def _of_node(node: Node, roles: Mapping[str, str]) -> Iterator[Change]:
    if node.state and node.state != COMPLETE:
        begun = (
            ("kubeadm was interrupted on this host") if node.state == "partial" else "the host has not joined a cluster"
        )
        what = f"install {'etcd' if node.role == 'etcd' else 'Kubernetes'} and join the cluster"
        yield Change(node.role, node.host, what, begun, typical.JOINING[node.role])
    for lack in node.lacks:
        yield _change(node.role, node.host, "repair", lack)
    for reason in node.unsure:
        yield Change(node.role, node.host, "check during the run", reason, typical.seconds(node.role), drift=False)
    for name, part in (node.parts or {}).items():
        yield from _of_part(node.host, roles[name], part, is_policy=name in POLICIES)


def _of_part(host: str, role: str, part: Mapping[str, Any], *, is_policy: bool = False) -> Iterator[Change]:
    if part.get("failed"):
        change = "apply the new settings" if part.get("rule") in REFUSED_SETTINGS else NOT_CHECKED
        yield _change(role, host, change, str(part["msg"]))
    elif part.get("plan"):
        for step in part["plan"]:
            planned = _change(role, host, f"{step['action']} {step['target']}", step["reason"])
            reason = _timer_update(step) if role in (BACKUPS, RENEWAL) else _addition(step, is_policy)
            is_drift = not reason and role != OLD_COPIES
            yield replace(planned, reason=reason or planned.reason, drift=is_drift)
    elif part["changed"] or any(_found_in(part, name) for name in FINDINGS):
        yield _change(role, host, "update to match the inventory", _found(part))


def _timer_update(step: Mapping[str, str]) -> str:
    """The reason of a step that is no drift, such as a new release's program. check_cluster reports a missing timer."""
    is_setting = step["target"].startswith("/") and step["target"].endswith((".json", ".timer"))
    differs = step["action"] == REMOVE or (is_setting and step["reason"] != MISSING)
    return "" if differs else step["reason"]


def _addition(step: Mapping[str, str], is_policy: bool) -> str:
    """The reason for a step that only brings a host up to this release, or tidies up; empty for other steps."""
    if step["reason"] in (ADDS_RETRY, UNUSED):
        return step["reason"]
    if is_policy and step["action"] == DAEMON_RELOAD:
        return f"{step['reason']}; restarts nothing"
    return ADDITIONS.get(step["target"], "") if step["reason"] == MISSING else ""


def _found_in(part: Mapping[str, Any], name: str) -> Sequence[Any]:
    """The entries of one result list, without findings that no run can fix."""
    found = part.get(name) or ()
    return [entry for entry in found if name != "findings" or not _is_for_a_person(entry)]


def _is_for_a_person(finding: Mapping[str, Any]) -> bool:
    return finding.get("rule") in MEMBERSHIP_RULES and finding.get("level") == "warning"


def _found(part: Mapping[str, Any]) -> str:
    found = [entry.get("message", "") for entry in _found_in(part, "findings")]
    lists = ("patched", "unverified", "pods", "restarts_due")
    names = [name for key in lists for name in part.get(key) or ()]
    return "; ".join(map(str, [*found, *names])) or "the current state differs"


def _followers(nodes: Sequence[Node]) -> Iterable[Change]:
    """Every kubelet gets the cluster's kubelet configuration after the first control plane node uploads it."""
    parts = [part for node in nodes for part in (node.parts or {}).values()]
    if not any(part.get("kubelet_config_changed") for part in parts):
        return []
    return [
        _change(
            node.role, node.host, "apply the new kubelet configuration", "the cluster's kubelet configuration changes"
        )
        for node in nodes
        if node.state == COMPLETE and not any(part.get("plan") for part in (node.parts or {}).values())
    ]
