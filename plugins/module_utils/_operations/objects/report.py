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
    return hashlib.sha256(
        json.dumps([(step.action, step.entry.key, step.notes) for step in steps]).encode()
    ).hexdigest()


def summary(items: Sequence[Item], new: Sequence[Key]) -> dict[str, Any]:
    """Count all objects, and list the first ones: obstacles, then actions, each with its notes."""
    listed = [item for item in items if item.action or item.notes]
    listed.sort(key=lambda item: (not item.obstacle, not item.action, not item.notes, item.entry.key))
    rows = [
        (str(item.entry.key), item.state, item.action, "; ".join(item.notes), item.obstacle) for item in listed[:ROWS]
    ]
    rows += [(str(key), NEW, "", "", "") for key in new[: ROWS - len(rows)]]
    return {
        "objects": [dict(zip(("name", "state", "action", "note", "obstacle"), row)) for row in rows],
        "unlisted": len(listed) + len(new) - len(rows),
        "states": dict(Counter([*(item.state for item in items), *(NEW for __ in new)])),
        "actions": dict(Counter(item.action for item in items if item.action)),
    }


def refuse_obstacles(summarized: Mapping[str, Any]) -> None:
    """Raise Refusal if an object of the summary cannot be restored."""
    if found := [f"{item['name']} ({item['obstacle']})" for item in summarized["objects"] if item["obstacle"]]:
        fix = "remove the cause, or leave these objects out of the selection (docs/restore_objects.md)"
        raise Refusal(
            "some objects cannot be restored, so nothing was changed", some(found), fix, rule="objects.blocked"
        )
