# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes a plan in a size that does not depend on the number of objects (pure)."""

from __future__ import annotations

import hashlib
import json
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ..._core.errors import Refusal
from ..._core.finding import some
from .model import NEW, Item, Key

ROWS = 200


def digest(steps: Iterable[Item]) -> str:
    """Return a hash that is equal for plans that do the same."""
    return hashlib.sha256(json.dumps([(one.action, one.entry.key, one.notes) for one in steps]).encode()).hexdigest()


def summary(items: Sequence[Item], new: Sequence[Key]) -> dict[str, Any]:
    """Count all objects, and list the first ones: obstacles, then actions, each with its notes."""
    listed = [one for one in items if one.action or one.notes]
    listed.sort(key=lambda one: (not one.obstacle, not one.action, not one.notes, one.entry.key))
    rows = [(str(one.entry.key), one.state, one.action, "; ".join(one.notes), one.obstacle) for one in listed[:ROWS]]
    rows += [(str(key), NEW, "", "", "") for key in new[: ROWS - len(rows)]]
    return {
        "objects": [dict(zip(("name", "state", "action", "note", "obstacle"), row)) for row in rows],
        "unlisted": len(listed) + len(new) - len(rows),
        "states": dict(Counter([*(one.state for one in items), *(NEW for __ in new)])),
        "actions": dict(Counter(one.action for one in items if one.action)),
    }


def refuse_obstacles(summarized: Mapping[str, Any]) -> None:
    """Raise Refusal if an object of the summary cannot be restored."""
    if found := [f"{one['name']} ({one['obstacle']})" for one in summarized["objects"] if one["obstacle"]]:
        fix = "remove the cause, or leave these objects out of the selection (docs/restore_objects.md)"
        raise Refusal(
            "some objects cannot be restored, so nothing was changed", some(found), fix, rule="objects.blocked"
        )
