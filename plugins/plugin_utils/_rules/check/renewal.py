# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings of check_cluster about the automatic renewal of certificates (pure)."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core.finding import WARNING, Finding
from ....module_utils._health.check.renewal import APPROVER, SERVICE, TIMER
from .model import Seen

STAGE = "renew_certificates"


def findings(seen: Seen) -> Iterator[Finding]:
    """A timer that create_cluster would not install has been turned off in the inventory, and is no finding."""
    due = {change.host for change in seen.changes or () if change.stage == STAGE}
    for host, node in seen.nodes.items():
        states = node.get("renewal") or {}
        stopped = [unit for unit in (TIMER, APPROVER) if states.get(unit, "active") != "active"]
        if stopped and host in due:
            message = f"certificates are not renewed automatically; not running: {', '.join(stopped)}"
            fix = f"run {seen.commands.playbook('create_cluster')}, which restarts no component for this"
            yield Finding("certificates.no_timer", WARNING, message, fix, (host,))
        elif states.get(SERVICE) == "failed":
            fix = f"follow the fix in journalctl -u {SERVICE}, then run systemctl start {SERVICE}"
            yield Finding("certificates.timer_failed", WARNING, "the last automatic renewal failed", fix, (host,))
