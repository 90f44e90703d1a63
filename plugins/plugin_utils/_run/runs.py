# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identifies this run of ansible-playbook, and checks whether another run is still active."""

from __future__ import annotations

import os
import socket
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from ...module_utils._core import duration, processes

# A run on another controller renews its record for every control plane and batch. None takes this long.
SILENT_SECONDS = 3600


def this_run() -> str:
    """Host name, process ID and start time of ansible-playbook. Plugins run in its child processes."""
    return _named(os.getppid())


@lru_cache(maxsize=2)
def _named(pid: int) -> str:
    return f"{socket.gethostname()} {pid} {processes.began(pid)}"


def other(run: Mapping[str, Any]) -> str:
    """Describe another run that is still changing the cluster; empty if there is none.

    run: the holder, and the seconds since its last renewal. For a run on this controller, its process is checked.
    """
    if not run or run["holder"] == this_run():
        return ""
    host, pid, _began = run["holder"].split()
    works = is_alive(run["holder"]) if host == socket.gethostname() else run["silent"] < SILENT_SECONDS
    described = run.get("description") or f"process {pid} on {host}"
    return f"{described}, last active {duration.describe(run['silent'])} ago" if works else ""


def is_alive(run: str) -> bool:
    """Whether the process of a run on this controller still exists."""
    _host, pid, began = run.rsplit(" ", 2)
    return _runs(int(pid), int(began))


def _runs(pid: int, began: int) -> bool:
    """Process IDs are reused. Without /proc, as on macOS, only the ID can be compared."""
    try:
        os.kill(pid, 0)
    except OSError as error:
        return isinstance(error, PermissionError)
    return processes.began(pid) == began
