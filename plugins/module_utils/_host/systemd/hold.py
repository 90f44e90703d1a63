# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a service stopped from stop_cluster until start_cluster, also across reboots.

A drop-in asserts its own absence. So the unit stays enabled or disabled as it was, and deleting the file is enough.
"""

from __future__ import annotations

from pathlib import Path

from ..._core import files
from ..._core.runner import Runner
from .unit import UnitState

DROP_IN = "/etc/systemd/system/{}.service.d/90-kubeops-stopped.conf"
TIMEOUT_SECONDS = 120.0
RUNNING, DOWN, HELD = "running", "down", "held"


def is_held(service: str) -> bool:
    """Whether the service is kept from starting."""
    return Path(DROP_IN.format(service)).exists()


def state(unit: UnitState) -> str:
    """A unit that is starting or crash looping counts as running: systemd needs no help with it."""
    if unit.active_state not in ("inactive", "failed"):
        return RUNNING
    return HELD if is_held(unit.name) else DOWN


def hold(runner: Runner, service: str) -> None:
    """Stop the service, and keep it from starting."""
    path = DROP_IN.format(service)
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    files.write_atomic(path, f"# Written by stop_cluster, removed by start_cluster\n[Unit]\nAssertPathExists=!{path}\n")
    runner.run(["systemctl", "daemon-reload"], timeout=TIMEOUT_SECONDS)
    runner.run(["systemctl", "stop", service], timeout=TIMEOUT_SECONDS)


def release(runner: Runner, service: str) -> None:
    """Start the service without waiting: etcd's start ends only when the other members run."""
    files.remove(DROP_IN.format(service))
    runner.run(["systemctl", "daemon-reload"], timeout=TIMEOUT_SECONDS)
    runner.run(["systemctl", "start", "--no-block", service], timeout=TIMEOUT_SECONDS)
