# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a control plane or etcd host renews certificates by itself."""

from __future__ import annotations

from pathlib import Path

from ..._core.paths import ETCD_ROLE_PKI
from ..._core.runner import Runner
from ..._host.systemd.probe import read_units
from ..._kube.api import API_SERVER_MANIFEST

TIMER, SERVICE = "kubeops-renew-certificates.timer", "kubeops-renew-certificates.service"
APPROVER = "kubeops-approve-kubelets.service"


def look(runner: Runner) -> dict[str, str]:
    """The ActiveState of each unit; empty on other nodes."""
    is_control_plane = Path(API_SERVER_MANIFEST).exists()
    if not is_control_plane and not Path(ETCD_ROLE_PKI).exists():
        return {}
    names = (TIMER, SERVICE, APPROVER) if is_control_plane else (TIMER, SERVICE)
    return {name: unit.active_state for name, unit in read_units(runner, names).items()}
