# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether to inspect again: just after a boot, a component that starts looks like one that fails (pure)."""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import Any

from ....module_utils._core.finding import some
from . import rank
from .model import Evidence

# A container that starts before what it needs waits 10, 20 and 40 seconds between its first attempts.
START_SECONDS = 120


def wait(seen: Evidence, now: datetime, deadline: str) -> dict[str, Any]:
    """The deadline and a line to show; empty if the findings are final. A host that boots again does not extend it."""
    uptimes = {node.host: node.observed.get("uptime") for node in seen.reachable if not (node.absent or node.held)}
    young = {host: seconds for host, seconds in uptimes.items() if seconds is not None and seconds < START_SECONDS}
    causes = rank.ranked(seen) if young else []
    if not causes or (deadline and now >= datetime.fromisoformat(deadline)):
        return {}
    return {
        "waits_until": deadline or (now + timedelta(seconds=START_SECONDS)).isoformat(),
        "shown": [f"Waiting, because {some(list(young))} booted {min(young.values())} s ago. Now: {causes[0].what}."],
    }
