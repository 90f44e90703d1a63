# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd has no quorum, no space or damaged data (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ....module_utils._core import paths
from ....module_utils._etcd.alarms import FULL
from ....module_utils._etcd.quorum import quorum
from .model import API_SERVER, CLUSTER, ETCD, LIKELY, NOT_STARTED, Cause, Evidence, Node

PEER_SIGNS = ("cluster ID mismatch", "tls: bad certificate", "x509: ")
SPACE_SIGN = "database space exceeded"
# Reasons for which etcd exits when its data is damaged or lost: server/etcdserver, server/storage/wal, raft and bbolt.
DAMAGED = re.compile(
    r"failed to recover v3 backend|recovering backend from snapshot|freepages: |invalid freelist page|already freed"
    r"|invalid database|checksum error|Page expected to be|crc mismatch|wal: (file not found|max entry size)"
    r"|(tocommit\(\d+\)|state\.commit \d+) is out of range"
    r"|data inconsistency|has already been bootstrapped"
)


def members(seen: Evidence) -> dict[str, bool]:
    """Whether each voting member responds, by name. A running member lists all of them, even without a quorum."""
    lists = (node.part("etcd").get("members") for node in seen.control_planes)
    listed = next((one for one in lists if one), ())
    found = {member["name"] or member["id"]: member["works"] for member in listed if not member["is_learner"]}
    if not found:
        hosts = [node for node in seen.nodes if not node.member] or [n for n in seen.nodes if n.control_plane]
        return {node.name: False for node in hosts}
    return {**found, **{n.name: True for n in seen.control_planes if n.name in found and n.part("etcd").get("members")}}


def has_quorum(seen: Evidence) -> bool:
    """Whether enough members respond."""
    found = members(seen)
    return seen.api_available or sum(found.values()) >= quorum(max(len(found), 1))


def is_damaged(node: Node) -> bool:
    """Whether etcd exited because it cannot use its data."""
    return node.exited(ETCD) and DAMAGED.search(node.last_error(ETCD)) is not None


def can_regain_quorum(seen: Evidence) -> bool:
    """Whether a quorum is possible without the unreachable hosts and the members with damaged data."""
    found = members(seen)
    down = [seen.by_name[name] for name, works in found.items() if not works and name in seen.by_name]
    lost = [node for node in down if node.unreachable or is_damaged(node)]
    return len(found) - len(lost) >= quorum(max(len(found), 1))


def fix_for_damage(seen: Evidence, node: Node) -> str:
    """The least invasive recovery for a member with damaged data."""
    if has_quorum(seen):
        return (
            f"the other members have a quorum, so replace this one: run rescue_etcd -e member={node.host} "
            '(docs/etcd.md, "Replace one member")'
        )
    if seen.partial:
        return "run diagnose_cluster without --limit: the right recovery depends on the other etcd members"
    if can_regain_quorum(seen):
        return "bring the other etcd members back first, then run diagnose_cluster again"
    if seen.unreachable_hosts.intersection(seen.by_name[name].host for name in members(seen) if name in seen.by_name):
        return (
            'start the unreachable etcd hosts first. If they are permanently lost, see docs/etcd.md, "Quorum is lost"'
        )
    if all(name in seen.by_name and is_damaged(seen.by_name[name]) for name in members(seen)):
        return (
            f"no member has intact data. Copy {paths.ETCD_DATA} to a safe place, then run restore_etcd with a snapshot"
        )
    return 'too few members have intact data for a quorum: run rescue_etcd (docs/etcd.md, "Quorum is lost")'


def lost_quorum(seen: Evidence) -> Iterator[Cause]:
    """Too few members respond."""
    if not seen.control_planes or has_quorum(seen):
        yield from _partitioned(seen)
        return
    listed = any(node.part("etcd").get("members") for node in seen.control_planes)
    if not listed and all(map(_never_started, seen.control_planes)):
        return  # rules_start explains why kubeadm init does not finish
    found = members(seen)
    down = [seen.by_name.get(name) or Node(name, name) for name, works in found.items() if not works]
    names = ", ".join(node.name for node in down)
    what = f"etcd has lost its quorum: {len(down)} of {len(found)} members are not responding ({names})"
    fix = (
        "start etcd on these hosts: check its manifest or service, its log, and TCP ports 2379 and 2380. Do not delete "
        'its data. If the members are permanently lost, see docs/etcd.md, "Quorum is lost"'
    )
    hosts, lines = tuple(node.host for node in down), tuple(map(why_down, down))
    yield Cause("api.etcd_quorum", hosts, what if listed else "no etcd member is responding", lines, fix)


def _partitioned(seen: Evidence) -> Iterator[Cause]:
    """Members are running, but no API server is ready, and they log that they reject each other."""
    rejecting = {node.host: line for node in seen.control_planes if (line := node.search(ETCD, *PEER_SIGNS))}
    if rejecting and not seen.api_available:
        what = "etcd is running, but rejects connections from its peers or clients"
        fix = "run check_certificates, and compare the members' etcd CA and cluster ID. Do not delete any data"
        yield Cause("api.etcd_quorum", tuple(rejecting), what, tuple(rejecting.values()), fix, LIKELY)


def _never_started(node: Node) -> bool:
    """Whether there is no cluster yet, or a stacked etcd without data."""
    data = (node.kubernetes.get("markers") or {}).get("etcd_data", True)
    return node.absent or (node.has_manifest(ETCD) and not data)


def why_down(node: Node) -> str:
    """Evidence for a member that is not responding."""
    if node.unreachable:
        return node.quote("Ansible", node.unreachable)
    error = node.part("etcd").get("error")
    if node.control_plane and not error and not node.has_manifest(ETCD):
        return node.quote(paths.MANIFESTS, "etcd.yaml is missing")
    if node.not_started(ETCD):
        return node.quote(ETCD, NOT_STARTED)
    logged = node.last_error(ETCD) if node.crashed(ETCD) or not error else ""
    return logged or node.quote(ETCD, error or "the member is not responding")


def space(seen: Evidence) -> Iterator[Cause]:
    """A database over its quota rejects writes, but still serves reads."""
    for node in seen.control_planes:
        if any(name == FULL for _member, name in node.part("etcd").get("alarms") or ()):
            logged = node.search(ETCD, SPACE_SIGN) or node.search(API_SERVER, SPACE_SIGN)
            fix = (
                "raise quota-backend-bytes in kubeops_etcd_extra_args, or reduce the data. Then run the module "
                "etcd_member with state=defragmented on each control plane node, and once with state=disarmed"
            )
            what = "etcd has exceeded its storage quota and rejects all writes"
            yield Cause("api.etcd_space", (CLUSTER,), what, (node.quote(ETCD, f"alarm {FULL}"), logged), fix)
            return
