# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the maintenance window allows work on a node to start now."""

from __future__ import annotations

from datetime import datetime
from zoneinfo import ZoneInfo

from ....module_utils._core import clock
from ....module_utils._core.errors import Refusal
from ..._plan.window import Window, meant, minutes, window
from ..._run.host import Host

START, END, ZONE = "upgrade_cluster_not_before", "upgrade_cluster_not_after", "upgrade_cluster_time_zone"
RULE = "maintenance-window"


def wanted(host: Host) -> Window | None:
    """The maintenance window; None if there is none. Refuses invalid times."""
    _require_time(host, START)
    _require_time(host, END)
    try:
        return window(host[START], host[END])
    except ValueError as error:
        raise Refusal(
            f"{START}, {END}: {error}", fix="to allow maintenance at any time, unset both", rule=RULE
        ) from error


def _require_time(host: Host, name: str) -> None:
    try:
        minutes(host[name])
    except ValueError as error:
        fix = f'write the time that you mean with a colon and in quotes, such as {name}: "{meant(host[name])}"'
        raise Refusal(f"{name}: {error}", fix=fix, rule=RULE) from error


def local_time(host: Host) -> datetime:
    """The time in the configured zone, or else in the controller's."""
    name = str(host[ZONE] or "")
    try:
        return clock.now().astimezone(ZoneInfo(name) if name else None)
    except (KeyError, ValueError, OSError) as error:
        fix = "use a name such as Europe/Berlin; if the controller has no time zone data, install the package tzdata"
        raise Refusal(f"{ZONE}: unknown time zone {name!r}", fix=fix, rule=RULE) from error


def closed(host: Host) -> str:
    """Why no node may be started now; empty if the window is open. Check mode ignores the window."""
    hours, now = wanted(host), local_time(host)
    if hours is None or hours.is_open(now) or host["ansible_check_mode"]:
        return ""
    return f"The maintenance window is {hours}, and it is {now:%H:%M %Z}."
