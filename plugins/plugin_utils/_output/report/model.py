# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The building blocks that all sections of the report share (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

ERROR, WARNING, OK, UNKNOWN = LEVELS = ("error", "warning", "ok", "unknown")
# The same threshold as in the alert rules in docs/monitoring.
STALE = timedelta(days=2)

Part = Mapping[str, Any]


@dataclass(frozen=True)
class Concern:
    """Something that needs attention. topic: the section with the details."""

    level: str
    text: str
    fix: str = ""
    topic: str = ""


@dataclass(frozen=True)
class Topic:
    """A subject. figure: its headline value, which text explains. detail: the content of its section."""

    level: str
    figure: str
    text: str
    concerns: tuple[Concern, ...] = ()
    detail: Any = None


def worst(levels: Mapping[str, Any] | set[str]) -> str:
    """The worst level, in the order of LEVELS; ok if there is none."""
    return next((level for level in LEVELS if level in levels), OK)
