# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a rescue while the hosts have the data of more than one etcd cluster (pure)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ....module_utils._core.errors import Refusal
from ....module_utils._etcd.restore_mark import BUMP
from ..._run.host import unique
from ..._run.inputs import PerHost, Result
from .etcd import listed


def refuse_separate(answers: PerHost) -> None:
    """Members that follow the same leader list the same members."""
    clusters: dict[frozenset[str], list[str]] = {}
    for name, answer in answers.items():
        if not answer["quorum_lost"]:
            clusters.setdefault(frozenset(answer["members"]), []).append(name)
    if len(clusters) > 1:
        raise Refusal(
            "etcd has a quorum, but runs as separate clusters (split brain)",
            "; ".join(f"one on {listed(names)}" for names in clusters.values()),
            "if a member started with an empty disk, add -e node=HOST. If hosts have returned after a restore or "
            "rescue without them, follow docs/disaster_recovery.md#split-brain",
        )


def refuse_outsiders(inventory: Sequence[Result], members: Sequence[str], disks: PerHost) -> None:
    """Stopped hosts that are no longer members must not be started with their old data."""
    outside = [member["host"] for member in inventory if member["name"] not in members]
    if stale := [name for name in outside if (disks[name].get("data") or {}).get("has_data")]:
        raise Refusal(
            "etcd has a quorum, and starting the other hosts could create a second cluster",
            f"the members are {listed(members)}, but there is also data on {listed(stale)}",
            f"replace one of these hosts at a time, beginning with -e node={stale[0]}",
        )


def refuse_two_histories(found: Result, revisions: Mapping[str, int], ignored: Sequence[str]) -> None:
    """A cluster that was restored onto fewer hosts looks newly bootstrapped, except for its bumped revision."""
    if restored := [name for name in found["begun_anew"] if revisions[name] > max(found["revision"], BUMP)]:
        others = [name for name in revisions if name not in restored]
        raise Refusal(
            "The hosts have two different histories of the cluster",
            f"{listed(restored)} continued alone after a restore or rescue, but {found['host']} has the data from "
            "before; nothing was restored",
            f"to keep what was written since, run with -e etcd_rescue_ignore={','.join(others)}; to discard it, with "
            f"-e etcd_rescue_ignore={','.join(unique(ignored, restored))}. If the data to keep still changes, "
            "that run stops the control plane and asks you to run it once more",
        )
