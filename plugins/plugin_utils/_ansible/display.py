# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible's Display, for code that prints from a thread or lives in a process of its own."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager, suppress
from typing import Any

from ansible.utils.display import Display


def lock(display: Any) -> AbstractContextManager[Any]:
    """The reentrant lock that Ansible holds while it prints or forks.

    A lock of our own would not do: a worker that is forked while a thread prints inherits a locked stdout.
    """
    found: AbstractContextManager[Any] = display._lock
    return found


def intercept(display: Any, function: Callable[..., None]) -> None:
    """Send all that Ansible prints to the function. Only the callback progress does this, if the user selects it.

    No callback event announces a warning or another plugin's output, but a status line must be erased before both.
    """
    display.display = function


def restore(display: Any) -> None:
    """Undo intercept."""
    vars(display).pop("display", None)


def warnings_printed(display: Any) -> set[str]:
    """All warnings so far, as Ansible remembers them to print each once. No callback event announces a warning."""
    return set(display._warns)


def detach() -> None:
    """In a process that a task has forked: stop sending messages to Ansible's main process.

    All workers share that queue and its lock, so a process that is killed while it writes would block the run.
    """
    with suppress(RuntimeError):  # not forked from a worker, so it has no queue
        Display().set_queue(None)
