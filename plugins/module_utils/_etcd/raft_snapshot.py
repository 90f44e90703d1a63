# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes a member of a new etcd 3.5 cluster write its first Raft snapshot before it runs 3.6.

A member replays its log from the last Raft snapshot. Without one, the log has the entry that set the cluster version to
3.5. After the upgrade, 3.6 takes that entry for a downgrade and writes a snapshot in the middle of the replay, with the
voters of that moment but the newest member list (ClusterVersionSet in server/etcdserver/apply/apply.go, snapshot in
server/etcdserver/server.go). At the next start, it rejects the later membership changes as duplicates
(ValidateConfigurationChange in server/etcdserver/api/membership/cluster.go). A member that was added since is then no
voter, and never hears from the leader again. Source: etcd 3.6.5 to 3.6.14.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .._core import clock
from .._core.errors import KubeopsError
from .._version.version import numbers
from .gateway import Gateway

FROM, TO = (3, 5), (3, 6)
# A restore leaves a snapshot whose index is the number of members. The cluster version is set after that.
RESTORED_INDEX = 50
CLIENTS, ENTRIES_PER_CLIENT = 8, 100
SECONDS, STATUS_SECONDS = 600.0, 30.0


def exists(data_dir: str) -> bool:
    """Whether the member has a Raft snapshot of its own. The files are named TERM-INDEX.snap, in hexadecimal."""
    names = Path(data_dir, "member", "snap").glob(f"{'[0-9a-f]' * 16}-{'[0-9a-f]' * 16}.snap")
    return any(int(path.stem.partition("-")[2], 16) > RESTORED_INDEX for path in names)


def before_upgrade(etcd: Gateway, data_dir: str, wanted: tuple[int, ...], voter: Gateway | None = None) -> bool:
    """Lengthen the log up to the member's snapshot-count, if it is about to go from 3.5 to 3.6. No key changes.

    Returns whether it did. That can take minutes, so the caller must then check the other members again.
    voter: takes the entries for a learner, which rejects them (isRPCSupportedForLearner in api/v3rpc/util.go).
    """
    if wanted[:2] != TO or exists(data_dir):
        return False
    try:
        status = clock.watch(etcd.status, lambda seen: bool(seen.get("leader")), STATUS_SECONDS)
    except KubeopsError:
        return False  # a member that is down must remain repairable with the new version
    if numbers(status["version"])[:2] != FROM or not status.get("leader"):
        return False
    writer = voter if voter and status.get("isLearner") else etcd

    def lengthened() -> bool:
        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(writer.append_entries, [ENTRIES_PER_CLIENT] * CLIENTS))
        return exists(data_dir)

    if not clock.watch(lengthened, bool, SECONDS, 0.05):
        raise KubeopsError(
            "this etcd member has not written a Raft snapshot, and etcd 3.6 could lose members without one",
            seen=f"there is none in {data_dir}/member/snap after {SECONDS:g} s; the member still runs 3.5",
            fix="run again; or keep etcd at 3.5, apply a snapshot-count of 10000, and then upgrade",
        )
    return True
