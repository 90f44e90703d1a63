# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All access to the clock. Other code takes the time as an argument."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import datetime, timezone
from typing import TypeVar

from .errors import KubeopsError, LastingError, Refusal

Seen = TypeVar("Seen")


def now() -> datetime:
    """The current time, in UTC."""
    return datetime.now(timezone.utc)


def monotonic() -> float:
    """Seconds on a clock that never jumps, for measuring durations."""
    return time.monotonic()


def until(done: Callable[[], bool], seconds: float, poll_seconds: float = 1.0) -> bool:
    """Poll done, at least once, until it returns true; returns False on timeout.

    Errors are handled as in watch.
    """
    return watch(done, bool, seconds, poll_seconds)


def watch(
    look: Callable[[], Seen],
    good: Callable[[Seen], bool],
    seconds: float,
    poll_seconds: float = 1.0,
    *,
    remaining: Callable[[Seen], int] | None = None,
) -> Seen:
    """Call look, at least once, until its result is good or the time is up; returns the last result.

    A KubeopsError causes a retry, because a component that has just restarted may be unreachable or deny requests
    briefly. Only the last attempt's error is raised. Refusal and LastingError are raised immediately.

    remaining: how much work is left. The time starts again whenever that is less than ever before.
    """
    deadline = monotonic() + seconds
    least: int | None = None
    while True:
        try:
            seen = look()
            if good(seen):
                return seen
            if remaining:
                left = remaining(seen)
                if least is not None and left < least:
                    deadline = monotonic() + seconds
                least = left if least is None else min(left, least)
            if monotonic() >= deadline:
                return seen
        except (LastingError, Refusal):
            raise
        except KubeopsError:
            if monotonic() >= deadline:
                raise
        time.sleep(poll_seconds)


@contextmanager
def meanwhile(watcher: Callable[[threading.Event], None], grace_seconds: float | None) -> Iterator[None]:
    """Run watcher in a thread during the block. Its event is set at the end, and it has grace_seconds to return."""
    stop = threading.Event()
    thread = threading.Thread(target=watcher, args=(stop,), daemon=True)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join(grace_seconds)
