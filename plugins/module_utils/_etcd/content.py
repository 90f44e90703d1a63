# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks whether a member's data is consistent with the other members' (pure).

A diverged member keeps serving its data. It raises no alarm unless corruption checks are enabled, and kubeadm does not
enable them.
https://etcd.io/docs/v3.6/op-guide/data_corruption/
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass

from .quorum import quorum

AGREES, DIFFERS, UNKNOWN = "agrees", "differs", "unknown"


@dataclass(frozen=True)
class Content:
    """A verdict and its evidence."""

    verdict: str = AGREES
    seen: str = ""


def judge(own: str, revision: int, hashes: Mapping[str, tuple[int, int]], voters: int) -> Content:
    """Compare a member's hash at a revision with the hash that a quorum of the voters has.

    hashes: by member name, the hash of all keys and the compaction revision. Hashes are comparable only at the same
    compaction revision. A member that never reached the revision has no entry.
    """
    ((right, count),) = Counter(hashes.values()).most_common(1)
    mine = hashes.get(own)
    summary = ", ".join(f"{name} {hashes[name][0]}" for name in sorted(hashes))
    seen = f"hashes of all keys at revision {revision}: {summary}"
    if count < quorum(voters):
        return Content(UNKNOWN, f"{seen}; fewer than {quorum(voters)} of {voters} voters have the same hash")
    if mine == right:
        return Content(AGREES, seen)
    if mine is None:
        return Content(DIFFERS, f"{seen}; {own} has applied the same raft log, but is at a lower revision")
    if mine[1] == right[1]:
        return Content(DIFFERS, seen)
    return Content(UNKNOWN, f"{seen}; {own} is compacted up to {mine[1]}, the others up to {right[1]}")
