# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remembers what a repair has not cured, so that the diagnosis does not advise the same repair again."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from ..._core import files, paths
from .ages import age
from .model import RESTART, Difference

# A reboot removes it, and changes enough to make another attempt worthwhile.
RECORD = f"{paths.RUN}/repair-in-vain.json"
EXPIRY_SECONDS = 3600


def record(repaired: Sequence[Difference], survey: Mapping[str, Any]) -> None:
    """Keep the differences that the survey after their repair still has."""
    damage = {(difference["path"], difference["problem"]) for difference in survey.get("damage", ())}
    left = {
        difference.path: difference.problem
        for difference in repaired
        if (difference.path, difference.problem) in damage
        or (difference.remedy == RESTART and difference.component in survey.get("failing", ()))
    }
    with suppress(OSError):  # a full /run must not hide the result of the repair
        if left:
            files.write_atomic(RECORD, json.dumps(left), mode=0o600)
        else:
            files.remove(RECORD)


def read() -> dict[str, Any]:
    """problems: by path. age: seconds since that repair. Empty if there is none, or it has expired."""
    with suppress(ValueError):
        if 0 < (seconds := age(RECORD)) < EXPIRY_SECONDS:
            return {"problems": json.loads(files.read_text(RECORD) or ""), "age": seconds}
    return {}
