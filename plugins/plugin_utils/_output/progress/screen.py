# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Terminal output: permanent lines, and below them a status line that is updated in place."""

from __future__ import annotations

import contextlib
import os
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from ..._ansible import display as ansible_display
from ..._run import output

PERIOD_SECONDS = 0.5
# Without a terminal, print the status after this many seconds of silence.
SILENCE_SECONDS = 30
# The cursor stays below the status line, so that an ssh prompt remains readable.
_UP_AND_ERASE = "\x1b[1A\r\x1b[K"


class Screen:
    """Gets all that Ansible prints during a run, including warnings and the output of other callbacks.

    Ansible holds its display lock whenever it forks, so no worker starts while this prints.
    """

    def __init__(self, display: Any) -> None:
        self._display = display
        self._print: Callable[..., None] = display.display
        self._process = os.getpid()
        self._live = ""
        self._printed_at = time.monotonic()
        self._ended = threading.Event()
        self.lock = ansible_display.lock(display)

    def open(self, every_moment: Callable[[], None]) -> None:
        """Redirect all display output through this object."""
        ansible_display.intercept(self._display, self._from_others)
        threading.Thread(target=self._repeat, args=(every_moment,), daemon=True).start()

    def close(self) -> None:
        """Restore the original display."""
        self._ended.set()
        with self.lock:
            self._erase()
            ansible_display.restore(self._display)

    def line(self, text: str, color: str | None) -> None:
        """Print a permanent line."""
        with self.lock:
            self._erase()
            self._print(text, color=color)
            self._printed()

    def live(self, text: str) -> None:
        """Show the current status. In a log, print it only after a period without output."""
        with self.lock:
            if not output.terminal():
                if text and time.monotonic() - self._printed_at >= SILENCE_SECONDS:
                    self.line(text, None)
            elif text != self._live:
                self._erase()
                sys.stdout.write(f"{text}\n" if text else "")
                self._live = text
                self._flush()

    def _from_others(self, *given: Any, **named: Any) -> None:
        """Handle other callers of Display.display. Workers have a copy, and Ansible forwards their messages here."""
        if os.getpid() != self._process:
            self._print(*given, **named)
            return
        with self.lock:
            self._erase()
            self._print(*given, **named)
            self._printed()

    def _repeat(self, every_moment: Callable[[], None]) -> None:
        while not self._ended.wait(PERIOD_SECONDS):
            with self.lock:
                if not self._ended.is_set():
                    every_moment()

    def _erase(self) -> None:
        if self._live:
            sys.stdout.write(_UP_AND_ERASE)
            self._live = ""
            # Warnings go to another stream.
            self._flush()

    def _printed(self) -> None:
        self._printed_at = time.monotonic()
        self._flush()

    @staticmethod
    def _flush() -> None:
        with contextlib.suppress(BrokenPipeError):
            sys.stdout.flush()
