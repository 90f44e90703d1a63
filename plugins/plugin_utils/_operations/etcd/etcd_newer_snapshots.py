# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects the snapshots that are newer than a given one."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any


def etcd_newer_snapshots(
    known: Sequence[Mapping[str, Any]], taken_at: str, revision: int, postdated: bool = False
) -> list[Mapping[str, Any]]:
    """The snapshots that were taken later. If a time is in the future, revisions count, which need no clock."""

    def is_newer(snapshot: Mapping[str, Any]) -> bool:
        if taken_at and (postdated or snapshot["postdated"]):
            return _revision(snapshot) > revision
        return bool(snapshot["taken_at"] > taken_at)

    return sorted(filter(is_newer, known), key=lambda snapshot: (not snapshot["postdated"], snapshot["taken_at"]))


def _revision(snapshot: Mapping[str, Any]) -> int:
    return int((snapshot["manifest"] or {}).get("revision", 0))
