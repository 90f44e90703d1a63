# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the steps that make a host a running, voting member of its etcd cluster (pure).

A new cluster is bootstrapped with one member, and all others join as learners. So creating, scaling and repairing a
cluster use the same steps.
https://etcd.io/docs/v3.6/op-guide/runtime-configuration/
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from ..._core.plan import Plan, Refused, Step
from ..._etcd import quorum
from ..._etcd.content import DIFFERS, UNKNOWN, Content
from ..._etcd.model import Member
from ..._etcd.restore_mark import RESTORE_LEAD

SET_ASIDE = "set_aside"
REMOVE = "remove"
BOOTSTRAP = "bootstrap"
ANNOUNCE = "announce"
START = "start"
RESTART = "restart"
PROMOTE = "promote"

# A host's condition decides its order. Hosts that are down start together, because none is ready without quorum.
SETTLED, DUE, ILL, DOWN = "settled", "due", "ill", "down"


@dataclass(frozen=True)
class Wanted:
    """The desired member on this host.

    Attributes:
        name: member name. address: IP address at which peers reach it.
        peer_url: the URL that the cluster must list for it; empty if kubeadm manages it.
        first: the member that bootstraps a new cluster, if no host in the group has data; otherwise empty.
        replace: whether this host's earlier membership and data may be discarded.
    """

    name: str
    address: str
    peer_url: str = ""
    first: str = ""
    replace: bool = False


@dataclass(frozen=True)
class Observed:
    """The observed state.

    Attributes:
        has_data: the data directory holds a member. active: etcd is running.
        stale: why it needs a restart; empty if it runs with the desired files.
        members: the members with their health, from a member with quorum; None if there is no such member.
        silence: the errors from the endpoints in that case.
        lacks: what is missing to start etcd on this host; empty if nothing is.
        content: the result of comparing the member from to_compare() with the others.
        ahead: by how many revisions this host's data exceeds the quorum's. Read only for a replacement.
    """

    has_data: bool
    active: bool
    stale: str = ""
    members: Sequence[Member] | None = None
    silence: str = ""
    lacks: str = ""
    content: Content = field(default_factory=Content)
    ahead: int = 0


def to_compare(wanted: Wanted, observed: Observed) -> Member | None:
    """Return the working member that must be replaced if its data differs from the others'."""
    member = quorum.find(observed.members or (), wanted.name, wanted.address)
    if not (wanted.replace and observed.has_data and member and member.works and not member.is_learner):
        return None
    return None if _moved(wanted, member) else member


def predicted(wanted: Wanted, observed: Observed) -> Observed:
    """In check mode, return the state as it would be after the first member has bootstrapped the cluster."""
    if observed.members is not None or wanted.first in ("", wanted.name):
        return observed
    return replace(observed, members=(Member("", wanted.first, (), (), healthy=True),))


def condition(wanted: Wanted, observed: Observed, decided: Plan) -> str:
    """Return the host's condition, from its plan before any other host has acted."""
    if observed.members is None and observed.has_data and not observed.active:
        return DOWN
    if not (decided.changed or decided.refusals or wanted.replace):
        return SETTLED
    member = quorum.find(observed.members or (), wanted.name, wanted.address)
    return DUE if member is None or member.works else ILL


def plan(wanted: Wanted, observed: Observed) -> Plan:
    """The steps, in order, or the refusal."""
    if observed.lacks:
        return _refused(
            "etcd_not_set_up",
            f"the control plane setup of {wanted.name} is incomplete: there is no {observed.lacks}",
            "finish its join, or reset it and join it again: run create_cluster with kubeops_on_partial=resume or "
            "kubeops_on_partial=reset",
        )
    if observed.members is None:
        return _without_cluster(wanted, observed)
    member = quorum.find(observed.members, wanted.name, wanted.address)
    if wanted.replace and observed.ahead > RESTORE_LEAD:
        others = ", ".join(other.name or other.id for other in observed.members if other != member)
        return _refused(
            "etcd_split_brain",
            f"{wanted.name} has data from after a restore or rescue that left out {others}; replacing it would "
            "discard everything that it has stored since",
            "follow docs/disaster_recovery.md#split-brain. If its data is from an unrelated cluster, reset the host",
        )
    if member is None:
        return _outside(wanted, observed)
    if not observed.has_data and member.name:
        return _lost_data(wanted, observed, member)
    return _inside(wanted, observed, member)


def _without_cluster(wanted: Wanted, observed: Observed) -> Plan:
    """No member with quorum responds: bootstrap a cluster, start the member, or refuse."""
    if observed.has_data and not observed.active and not wanted.replace:
        return _plan(wanted, observed, _wake(wanted, observed, "it has data, but etcd is not running"))
    if observed.has_data or wanted.first != wanted.name:
        return Plan(
            refusals=(
                Refused(
                    "etcd_no_quorum",
                    f"no etcd member with quorum is reachable: {observed.silence or 'none was found'}",
                    "",
                    "start the members that are down; if their data is lost, run the playbook rescue_etcd",
                ),
            )
        )
    return _plan(wanted, observed, Step(BOOTSTRAP, wanted.name, "no host in the group has etcd data yet"))


def _outside(wanted: Wanted, observed: Observed) -> Plan:
    """The host is not a member: it joins, unless it has data from an earlier membership."""
    steps: list[Step] = []
    if observed.has_data:
        if not wanted.replace:
            return _refused(
                "etcd_foreign_data",
                f"{wanted.name} has etcd data, but is not a member of the cluster",
                "set etcd_replace to true for this host; the data is moved aside and kept",
            )
        steps.append(Step(SET_ASIDE, wanted.name, "its data does not belong to a current member"))
    return _join(wanted, observed, steps)


def _lost_data(wanted: Wanted, observed: Observed, member: Member) -> Plan:
    """A member that lost its raft state must not return under the same ID."""
    if not wanted.replace:
        return _refused(
            "etcd_lost_data",
            f"{wanted.name} is a member, but its data directory is empty",
            "attach its disk, or replace the member: playbook rescue_etcd with node=HOST",
        )
    reason = "its data is lost, so it must rejoin with a new member ID"
    return _join(wanted, observed, _removal(wanted, member, reason))


def _inside(wanted: Wanted, observed: Observed, member: Member) -> Plan:
    moved = _moved(wanted, member)
    if moved and not wanted.replace:
        return _refused(
            "etcd_address_changed",
            f"the address of member {wanted.name} changed: {moved}",
            "restore its previous address and port; to move it, set etcd_replace to true for this host only, so that "
            "it leaves and rejoins",
        )
    if wanted.replace and observed.content.verdict == UNKNOWN:
        return _refused(
            "etcd_content",
            f"{wanted.name} is running, but its data could not be compared with the other members': "
            f"{observed.content.seen}",
            "start the members that are down, make sure that all run the same version, and run again. If voters "
            "disagree, decide which is wrong, stop etcd on that host (stacked etcd with the static_pods module), and "
            "replace that member. If the others are no quorum, run rescue_etcd without node, and with "
            "etcd_rescue_ignore=HOST for the wrong one",
        )
    reason = moved or _discard_reason(observed, member)
    if wanted.replace and reason:
        return _join(wanted, observed, [*_removal(wanted, member, reason), Step(SET_ASIDE, wanted.name, reason)])
    steps = []
    if not observed.active:
        steps.append(_wake(wanted, observed, "etcd is not running"))
    elif observed.stale:
        down = [other.name or other.id for other in observed.members or () if other.id != member.id and not other.works]
        if down:
            reason = f"other members are already down: {', '.join(down)}"
            return _refused(
                "etcd_quorum", f"{wanted.name} cannot be restarted: {reason}", "start the other members first"
            )
        steps.append(Step(RESTART, wanted.name, observed.stale))
    if member.is_learner or not member.name:
        steps.append(Step(PROMOTE, wanted.name, "it is a learner"))
    return _plan(wanted, observed, *steps)


def _wake(wanted: Wanted, observed: Observed, reason: str) -> Step:
    """Restart a member that is waiting for quorum with outdated settings; otherwise start it."""
    return Step(RESTART if observed.stale else START, wanted.name, reason)


def _moved(wanted: Wanted, member: Member) -> str:
    """Describe a peer URL mismatch; empty if there is none."""
    if wanted.peer_url in ("", *member.peer_urls):
        return ""
    return f"its registered peer URL is {', '.join(member.peer_urls)}, not {wanted.peer_url}"


def _discard_reason(observed: Observed, member: Member) -> str:
    """Return why the existing data should be discarded; empty if it should be kept."""
    if not observed.has_data:
        return ""
    if not member.works:
        return "the member is unhealthy with its current data"
    return "its data differs from the other members'" if observed.content.verdict == DIFFERS else ""


def _removal(wanted: Wanted, member: Member, reason: str) -> list[Step]:
    return [Step(REMOVE, wanted.name, reason, {"id": member.id})]


def _join(wanted: Wanted, observed: Observed, steps: Sequence[Step]) -> Plan:
    members = tuple(observed.members or ())
    gone = {step.data["id"] for step in steps if step.action == REMOVE}
    for member_id in gone:
        reason = quorum.why_not_remove(members, member_id)
        if reason:
            return _refused(
                "etcd_quorum", f"{wanted.name} cannot be replaced: {reason}", "run the playbook rescue_etcd"
            )
    left = tuple(member for member in members if member.id not in gone)
    reason = quorum.why_not_add(left)
    if reason:
        fix = (
            "start the other members first; remove one that is permanently lost with etcd_member (state=absent and "
            "its name)"
        )
        return _refused("etcd_quorum", f"{wanted.name} cannot join: {reason}", fix)
    return _plan(
        wanted,
        observed,
        *steps,
        Step(ANNOUNCE, wanted.name, f"it is not yet in the {len(left)}-member cluster"),
        Step(START, wanted.name, "it joins as a learner"),
        Step(PROMOTE, wanted.name, "a learner does not vote"),
    )


def _refused(rule: str, evidence: str, fix: str) -> Plan:
    return Plan(refusals=(Refused(rule, evidence, "", fix),))


def _plan(wanted: Wanted, observed: Observed, *steps: Step) -> Plan:
    names = sorted(member.name or member.id for member in observed.members or ())
    after = sorted({*names, wanted.name}) if steps else names
    return Plan(
        steps=tuple(steps),
        before={"members": names, wanted.name: _state(observed)},
        after={"members": after, wanted.name: "runs" if steps else _state(observed)},
    )


def _state(observed: Observed) -> str:
    if observed.active:
        return f"runs, {observed.stale}" if observed.stale else "runs"
    return "does not run" if observed.has_data else "absent"
