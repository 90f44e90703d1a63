# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a control plane node renews certificates by itself."""

from __future__ import annotations

from pathlib import Path

from ..._core.runner import Runner
from ..._host.systemd.probe import read_units
from ..._kube.api import API_SERVER_MANIFEST

TIMER, SERVICE = "kubeops-renew-certificates.timer", "kubeops-renew-certificates.service"
APPROVER = "kubeops-approve-kubelets.service"


def look(runner: Runner) -> dict[str, str]:
    """The ActiveState of each unit; empty on other nodes."""
    if not Path(API_SERVER_MANIFEST).exists():
        return {}
    return {name: unit.active_state for name, unit in read_units(runner, (TIMER, SERVICE, APPROVER)).items()}
