# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeats a call in the background, across tasks and plays. Ansible itself runs nothing between two tasks."""

from __future__ import annotations

import os
import signal
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from .._ansible import display

POLL_SECONDS = 0.5
# For the last call. A connection to a dead host must not keep the process alive.
END_SECONDS = 15.0


def start(beat: Callable[[], object], seconds: float, wanted: Callable[[], bool], end: Callable[[], object]) -> None:
    """Call beat at this interval in a process of its own for as long as it is wanted, then call end."""
    if os.fork():
        return
    try:
        _detach()
        stopped = threading.Event()
        threading.Thread(target=_watch, args=(wanted, stopped), daemon=True).start()
        while not stopped.wait(seconds):
            beat()
        end()
    finally:
        os._exit(0)  # never return into the task that forked


def _detach() -> None:
    """Whoever reads the output of ansible-playbook waits until every process has closed it."""
    os.setsid()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_DFL)
    null = os.open(os.devnull, os.O_RDWR)
    for entry in list(Path("/dev/fd").iterdir()):
        with suppress(OSError):  # the descriptor of the listing is closed already
            os.dup2(null, int(entry.name))
    display.detach()


def _watch(wanted: Callable[[], bool], stopped: threading.Event) -> None:
    while wanted():
        time.sleep(POLL_SECONDS)
    stopped.set()
    time.sleep(END_SECONDS)
    os.killpg(0, signal.SIGKILL)  # this process and its ssh client: it leads its own group
