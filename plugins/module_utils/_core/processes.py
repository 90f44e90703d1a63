# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds running processes and their start times (proc(5))."""

from __future__ import annotations

import os
import time
from collections.abc import Sequence
from pathlib import Path

from . import clock

# The kernel keeps this many characters of a process's name.
COMM_LENGTH = 15
# starttime among the fields after the name, which may itself hold spaces and brackets.
_START = 19


def running(name: str) -> list[int]:
    """Return a program's process IDs, oldest first. Those in other network namespaces belong to workload pods."""
    found = sorted((_start_ticks(entry), int(entry.name)) for entry in Path("/proc").glob("[0-9]*") if _is(entry, name))
    return [pid for ticks, pid in found if ticks]


def writing_to(path: str) -> list[int]:
    """Return the IDs of the processes whose standard output is that file."""
    wanted = str(Path(path).resolve())
    return [int(entry.name) for entry in Path("/proc").glob("[0-9]*") if _target(entry / "fd" / "1") == wanted]


def arguments(pid: int) -> list[str]:
    """Return a process's command line; empty if it has exited."""
    return [word for word in _read(Path("/proc", str(pid), "cmdline")).split("\0") if word]


def began(pid: int) -> int:
    """Return a process's start time in ticks since boot; 0 if it does not exist."""
    return _start_ticks(Path("/proc", str(pid))) if arguments(pid) else 0


def started(names: Sequence[str]) -> dict[str, float]:
    """Return the start time of each running program's newest process, in seconds since the epoch."""
    boot = clock.now().timestamp() - time.clock_gettime(time.CLOCK_BOOTTIME)
    ticks = os.sysconf("SC_CLK_TCK")
    found: dict[str, float] = {}
    for entry in Path("/proc").glob("[0-9]*"):
        for name in (name for name in names if _is(entry, name)):
            found[name] = max(found.get(name, 0.0), boot + _start_ticks(entry) / ticks)
    return found


def _is(entry: Path, name: str) -> bool:
    """Whether a process runs that program. Compares the full name, because Calico's kube-controllers is similar."""
    if _read(entry / "comm").strip() != name[:COMM_LENGTH]:
        return False
    program = Path(_read(entry / "cmdline").partition("\0")[0]).name
    return program == name and _network(entry) in ("", _network(Path("/proc/self")))


def _network(entry: Path) -> str:
    """Return a process's network namespace; empty if it cannot be read."""
    return _target(entry / "ns" / "net")


def _target(link: Path) -> str:
    try:
        return str(link.readlink())
    except OSError:
        return ""  # the process has exited, or belongs to another user


def _start_ticks(entry: Path) -> int:
    fields = _read(entry / "stat").rpartition(")")[2].split()
    return int(fields[_START]) if len(fields) > _START else 0


def _read(path: Path) -> str:
    try:
        return path.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""  # the process has exited
