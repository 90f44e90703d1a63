# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts, stops and restarts the kubelet's systemd unit. To also wait until it is healthy, see component.py."""

from __future__ import annotations

from .._core.errors import Refusal
from .._core.runner import Runner
from .._host.systemd import hold

TIMEOUT_SECONDS = 120.0


def start(runner: Runner) -> None:
    """Start the unit."""
    _systemctl(runner, "start")


def stop(runner: Runner) -> None:
    """Stop the unit. Its pods keep running."""
    _systemctl(runner, "stop")


def restart(runner: Runner) -> None:
    """Restart the unit, so that the kubelet reads its files again."""
    _systemctl(runner, "restart")


def _systemctl(runner: Runner, verb: str) -> None:
    if verb != "stop" and hold.is_held("kubelet"):
        raise Refusal("stop_cluster has stopped this node", fix="run start_cluster first", rule="power.stopped")
    runner.run(["systemctl", verb, "kubelet"], timeout=TIMEOUT_SECONDS)
