# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd has no quorum, no space or damaged data (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from ....module_utils._core import paths
from ....module_utils._etcd import usage
from ....module_utils._etcd.alarms import FULL
from ....module_utils._etcd.quorum import quorum
from ....module_utils._health.diagnosis.parts import Member
from .model import API_SERVER, CLUSTER, ETCD, LIKELY, NOT_STARTED, Cause, Evidence, Node
from .remedy import CERTIFICATES, CREATE_CLUSTER, Fix, check, inspect, module, playbook

# Both ends of a connection log it (server/etcdserver/api/rafthttp).
MISMATCH = "cluster ID mismatch"
PEER_SIGNS = (MISMATCH, "tls: bad certificate", "x509: ")
MEMBER_LOG = inspect("tail --lines 30 /var/log/pods/*/etcd/*.log || journalctl --no-pager --lines 30 -u etcd")
SPACE_SIGN = "database space exceeded"
# Reasons for which etcd exits when its data is damaged or lost: server/etcdserver, server/storage/wal, raft and bbolt.
DAMAGED = re.compile(
    r"failed to recover v3 backend|recovering backend from snapshot|freepages: |invalid freelist page|already freed"
    r"|invalid database|checksum error|Page expected to be|crc mismatch|wal: (file not found|max entry size)"
    r"|(tocommit\(\d+\)|state\.commit \d+) is out of range"
    r"|data inconsistency|has already been bootstrapped"
    # etcd 3.5 with an empty or overwritten write-ahead log, and with a truncated database.
    r"|cannot use none as id|fatal error: fault|file size too small|wal: snapshot (not found|mismatch)"
    r"|failed to (read|repair) WAL"
)
# etcd asks its peers for the members only if it has no write-ahead log.
WITHOUT_LOG = ("cannot fetch cluster info from peer urls", "error validating peerURLs")
# A removed member logs these as warnings, and then shuts down in an orderly way.
REMOVED = ("permanently removed from the cluster", "data-dir used by this member must be removed")


def members(seen: Evidence) -> dict[str, bool]:
    """Whether each voting member responds, by name. A running member lists all of them, even without a quorum."""
    lists = (node.etcd.get("members") for node in seen.control_planes)
    listed = next((answer for answer in lists if answer), ())
    found = {member["name"] or member["id"]: member["works"] for member in listed if not member["is_learner"]}
    if not found:
        hosts = [node for node in seen.nodes if not node.member] or [n for n in seen.nodes if n.control_plane]
        return {node.name: False for node in hosts}
    return {**found, **{n.name: True for n in seen.control_planes if n.name in found and n.etcd.get("members")}}


def has_quorum(seen: Evidence) -> bool:
    """Whether enough members respond."""
    found = members(seen)
    return seen.api_available or sum(found.values()) >= quorum(max(len(found), 1))


def is_damaged(node: Node) -> bool:
    """Whether etcd exited because it cannot use its data."""
    return bool(damage_line(node))


def damage_line(node: Node) -> str:
    """The evidence for is_damaged; empty if there is none."""
    if not node.exited(ETCD):
        return node.search(ETCD, *REMOVED) if node.restarting(ETCD) else ""
    if DAMAGED.search(line := node.last_error(ETCD)):
        return line
    joining = (node.kubernetes.get("markers") or {}).get("unfinished")
    return node.search(ETCD, *REMOVED, *(() if joining else WITHOUT_LOG))


def damage(node: Node) -> str:
    """What is wrong with a member that cannot use its data."""
    if node.search(ETCD, *REMOVED):
        return "etcd does not start because it was removed, and is no longer a member of this cluster"
    return "etcd does not start because its data is damaged or lost"


def can_regain_quorum(seen: Evidence) -> bool:
    """Whether a quorum is possible without the unreachable hosts and the members with damaged data."""
    found = members(seen)
    down = [seen.by_name[name] for name, works in found.items() if not works and name in seen.by_name]
    lost = [node for node in down if node.unreachable or is_damaged(node)]
    return len(found) - len(lost) >= quorum(max(len(found), 1))


def fix_for_damage(seen: Evidence, node: Node) -> Fix:
    """The least invasive recovery for a member with damaged data."""
    if has_quorum(seen):
        text = f"the other members have a quorum, so replace this one with rescue_etcd -e node={node.host}"
        return Fix(f"{text}. Its data is kept", playbook("rescue_etcd", **seen.confirmation, node=node.host))
    again = check("diagnose_cluster")
    if seen.partial:
        return Fix("run diagnose_cluster without --limit: the right recovery depends on the other etcd members", again)
    if can_regain_quorum(seen):
        return Fix("bring the other etcd members back first, then run diagnose_cluster again", again)
    if seen.unreachable_hosts.intersection(seen.by_name[name].host for name in members(seen) if name in seen.by_name):
        text = "start the unreachable etcd hosts first. If they are permanently lost, see docs/disaster_recovery.md"
        return Fix(text, again)
    if all(name in seen.by_name and is_damaged(seen.by_name[name]) for name in members(seen)):
        text = (
            f"no member has intact data. Copy {paths.ETCD_DATA} to a safe place, then run restore_etcd with a snapshot"
        )
        return Fix(text, inspect(f"ls -lt {paths.STATE}/etcd-snapshots"))
    return Fix(
        "too few members have intact data for a quorum: run rescue_etcd (docs/disaster_recovery.md)",
        playbook("rescue_etcd", **seen.confirmation),
        risk="every member is restored from the newest data that is left, so the last writes before the failure may be "
        "lost. The run keeps each member's data directory",
    )


def _ids(listed: Sequence[Member]) -> frozenset[str]:
    return frozenset(member.get("id") or member["name"] for member in listed)


def _quorum_list(seen: Evidence) -> Sequence[Member]:
    """The members of the only cluster that has several voters, a quorum and a ready API server; else empty."""
    found = {}
    for node in (node for node in seen.control_planes if node.api_ready):
        listed = node.etcd.get("members") or ()
        works = [member["works"] for member in listed if not member["is_learner"]]
        if len(works) > 1 and sum(works) >= quorum(len(works)):
            found[_ids(listed)] = listed
    return next(iter(found.values())) if len(found) == 1 else ()


def other_cluster(seen: Evidence) -> Iterator[Cause]:
    """A member runs with another cluster's data. If it serves that cluster's nodes, it is a split brain instead."""
    listed = _quorum_list(seen)
    logged = {node.host: line for node in seen.reachable if listed and (line := node.search(ETCD, MISMATCH))}
    for member in listed if logged else ():
        node = seen.by_name.get(member["name"])
        if not node or (node.api_ready and len(node.cluster.get("nodes") or ()) > 1):
            continue
        own = node.etcd.get("members") if node.has_manifest(ETCD) else None
        differs = bool(own) and _ids(own or ()) != _ids(listed)
        if differs or (not own and not member["works"] and node.host in logged and not is_damaged(node)):
            others = ", ".join(other["name"] for other in listed if other is not member and other["works"])
            lines = (logged.get(node.host) or next(iter(logged.values()), ""), f"these members have a quorum: {others}")
            risk = "what only this member has stored is not in the cluster afterwards"
            what = "etcd runs with the data of another cluster, so the other members reject it"
            fix = replace(fix_for_damage(seen, node), risk=risk)
            yield Cause("api.etcd_cluster_id", (node.host,), what, lines, fix, kind="etcd.data")


def split_brain(seen: Evidence) -> Iterator[Cause]:
    """A running member lists too few voters, or two running members do not list each other."""
    known = {host for cause in other_cluster(seen) for host in cause.hosts}
    asked = [node for node in seen.control_planes if node.host not in known]
    lists = [(node, found) for node in asked if (found := node.etcd.get("members"))]
    voters = [sum(not member["is_learner"] for member in found) for __, found in lists]
    names = {node.name: {member["name"] for member in found} for node, found in lists}
    own = [name for name in names if name in names[name]]
    strangers = any(host not in names[other] and other not in names[host] for host in own for other in own)
    if strangers or (voters and min(voters) < quorum(max(voters))):
        lines = tuple(
            node.quote(ETCD, "its members are " + ", ".join(member["name"] or member["id"] for member in found))
            for node, found in lists
        )
        fix = Fix("do not delete any data; follow docs/disaster_recovery.md#split-brain", MEMBER_LOG)
        yield Cause("api.etcd_split_brain", (CLUSTER,), "etcd runs as separate clusters (split brain)", lines, fix)


def lost_quorum(seen: Evidence) -> Iterator[Cause]:
    """Too few members respond."""
    if not seen.control_planes or has_quorum(seen):
        yield from _partitioned(seen)
        return
    listed = any(node.etcd.get("members") for node in seen.control_planes)
    if not listed and all(map(_never_started, seen.control_planes)):
        return  # rules_start explains why kubeadm init does not finish
    found = members(seen)
    down = [seen.by_name.get(name) or Node(name, name) for name, works in found.items() if not works]
    names = ", ".join(node.name for node in down)
    what = f"etcd has lost its quorum: {len(down)} of {len(found)} members are not responding ({names})"
    text = (
        "start etcd on these hosts: check its manifest or service, its log, and TCP ports 2379 and 2380. Do not delete "
        "its data. If the members are permanently lost, see docs/disaster_recovery.md"
    )
    fix = Fix(text, MEMBER_LOG)
    hosts, lines = tuple(node.host for node in down), tuple(map(why_down, down))
    yield Cause("api.etcd_quorum", hosts, what if listed else "no etcd member is responding", lines, fix)


def _partitioned(seen: Evidence) -> Iterator[Cause]:
    """Members are running, but no API server is ready, and they log that they reject each other."""
    rejecting = {node.host: line for node in seen.control_planes if (line := node.search(ETCD, *PEER_SIGNS))}
    if rejecting and not seen.api_available:
        what = "etcd is running, but rejects connections from its peers or clients"
        fix = Fix("compare the members' etcd CA and cluster ID. Do not delete any data", CERTIFICATES)
        yield Cause("api.etcd_quorum", tuple(rejecting), what, tuple(rejecting.values()), fix, LIKELY)


def _never_started(node: Node) -> bool:
    """Whether there is no cluster yet, or a stacked etcd without data."""
    data = (node.kubernetes.get("markers") or {}).get("etcd_data", True)
    return node.absent or (node.has_manifest(ETCD) and not data)


def why_down(node: Node) -> str:
    """Evidence for a member that is not responding."""
    if node.unreachable:
        return node.quote("Ansible", node.unreachable)
    error = node.etcd.get("error")
    if node.control_plane and not error and not node.has_manifest(ETCD):
        return node.quote(paths.MANIFESTS, "etcd.yaml is missing")
    if node.not_started(ETCD):
        return node.quote(ETCD, NOT_STARTED)
    logged = node.last_error(ETCD) if node.crashed(ETCD) or not error else ""
    return logged or node.quote(ETCD, error or "the member is not responding")


def space(seen: Evidence) -> Iterator[Cause]:
    """A database over its quota rejects writes, but still serves reads."""
    full = [node for node in seen.control_planes if any(name == FULL for __, name in node.etcd.get("alarms") or ())]
    if not full:
        return
    measured = [usage.Usage.from_dict(found) for node in full if (found := node.etcd.get("usage"))]
    # After an interrupted change, members have different quotas.
    tightest = min(measured, key=lambda member: member.quota, default=None)
    node, what = full[0], "etcd has exceeded its storage quota and rejects all writes"
    logged = node.search(ETCD, SPACE_SIGN) or node.search(API_SERVER, SPACE_SIGN)
    lines = (node.quote(ETCD, f"alarm {FULL}"), node.quote(ETCD, usage.describe(tightest)) if tightest else "", logged)
    fix = Fix("remove old revisions and unused pages, and clear the alarm", playbook("maintain_etcd"))
    if tightest and usage.cause(tightest) == usage.LIVE:
        # No member's quota is lowered.
        fix = _higher_quota(seen, max(usage.suggested_quota(tightest), *(member.quota for member in measured)))
    yield Cause("api.etcd_space", (CLUSTER,), what, lines, _with_lost_member(seen, node, fix))


def _with_lost_member(seen: Evidence, asker: Node, fix: Fix) -> Fix:
    """No member is defragmented or restarted while another is down, and remove_node needs writes."""
    down = [name for name, works in members(seen).items() if not works]
    lost = [name for name in down if name in seen.by_name and seen.by_name[name].unreachable]
    if not lost:
        return fix
    start = f"the repair needs every etcd member, so start {', '.join(lost)}"
    if len(down) > 1 or fix.then or not has_quorum(seen):
        return replace(fix, text=f"{start} first. Then: {fix.text}")
    return Fix(
        f"{start} and run only the second command. If that is not possible, the first one removes its member",
        module("etcd_member", asker.host, state="absent", name=lost[0]),
        fix.command,
        risk=f"{lost[0]} cannot rejoin etcd by itself. If it comes back, run rescue_etcd -e "
        f"node={seen.by_name[lost[0]].host}; otherwise replace or remove the node",
    )


def _higher_quota(seen: Evidence, quota: int) -> Fix:
    """An extra variable replaces the whole mapping, so it repeats the other settings."""
    name, key = "kubeops_etcd_extra_args", "quota-backend-bytes"
    others = seen.variables.get(name, (seen.cluster.get("kubeadm") or {}).get("etcd_args", {}))
    if "etcd_settings" in seen.variables:
        name, key, others = "etcd_settings", "ETCD_QUOTA_BACKEND_BYTES", seen.variables["etcd_settings"]
    text = (
        f"live objects fill it, so compaction frees too little. Raise the quota to {usage.in_words(quota)}, then clear "
        f"the alarm. Put {key} into {name} in the inventory too, and delete the objects that you do not need"
    )
    if name in seen.variables.get("encrypted", ()):
        text = f"live objects fill it, so compaction frees too little. First set {key} to {quota} in {name}"
        return Fix(text, CREATE_CLUSTER, playbook("maintain_etcd"))
    return Fix(text, playbook("create_cluster", **{name: {**others, key: str(quota)}}), playbook("maintain_etcd"))
