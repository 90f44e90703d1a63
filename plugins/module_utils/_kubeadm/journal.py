# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records which operation has started on this node, and allows only one at a time.

The record is evidence for the next run, but never the only basis for a decision. The lock is released when its last
process exits. kubeadm inherits it, so a kubeadm that outlives its module still holds it, and the next run waits instead
of starting a second one.
"""

from __future__ import annotations

import json
import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from .._core import clock, files, locks, paths
from .._core.errors import KubeopsError

POLL_SECONDS = 0.5
CONFIGURED = "configured"
# The option lock_timeout of modules that wait for the lock.
LOCK_TIMEOUT: dict[str, Any] = {"type": "int", "default": 300}
# The files that this process has locked, with their descriptors. Its own lock does not count as another run.
_held: dict[str, int] = {}


def unfinished() -> dict[str, str]:
    """Return operation and role of what started and did not finish; empty when nothing did."""
    text = files.read_text(paths.UNFINISHED)
    if text is None:
        return {}
    try:
        return {str(key): str(value) for key, value in json.loads(text).items()}
    except (ValueError, AttributeError):
        return {"operation": "operation", "role": ""}


def begin(operation: str, role: str) -> None:
    """Record that an operation (init, join, reset) starts, and whether the node was a member of a cluster before.

    A resumed operation may have created kubelet.conf itself, so the first attempt's observation is kept.
    """
    earlier = unfinished()
    member = earlier.get("was_member", "") if earlier else str(Path(paths.KUBELET_CONF).exists())
    Path(paths.KUBEOPS).mkdir(mode=0o700, parents=True, exist_ok=True)
    entry = {"operation": operation, "role": role, "started": clock.now().isoformat(), "was_member": member}
    files.write_atomic(paths.UNFINISHED, json.dumps(entry) + "\n", mode=0o600)
    mark_configured()


def is_configured() -> bool:
    """Whether this collection has written the node's manifests and kubelet files, and not someone else."""
    return Path(paths.KUBEOPS, CONFIGURED).exists()


def mark_configured() -> None:
    """From now on, a setting that the inventory lacks was removed from it on purpose."""
    Path(paths.KUBEOPS).mkdir(mode=0o700, parents=True, exist_ok=True)
    Path(paths.KUBEOPS, CONFIGURED).touch(mode=0o600)


def failed(message: str) -> None:
    """Add kubeadm's error to the mark, for later diagnosis."""
    entry = unfinished()
    if entry:
        files.write_atomic(paths.UNFINISHED, json.dumps({**entry, "failure": message}) + "\n", mode=0o600)


def end() -> None:
    """Record that the operation has finished."""
    files.remove(paths.UNFINISHED)


def running() -> bool:
    """Tell whether another process works on this node's kubeadm state."""
    if paths.LOCK in _held:
        return False
    try:
        with Path(paths.LOCK).open("rb") as handle:
            return not locks.acquire(handle.fileno())
    except FileNotFoundError:
        return False


def settle(timeout: float) -> bool:
    """Wait, at most timeout seconds, until no other process works on this node; return whether none does."""
    return clock.until(lambda: not running(), timeout, POLL_SECONDS)


@contextmanager
def exclusive(timeout: float) -> Iterator[None]:
    """Hold the node's lock; raises KubeopsError when it is not free within timeout (seconds)."""
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    with Path(paths.LOCK).open("ab") as handle:
        os.fchmod(handle.fileno(), 0o600)
        _wait_for_lock(handle.fileno(), timeout)
        _held[paths.LOCK] = handle.fileno()
        try:
            with _no_hang_up():
                yield
        finally:
            del _held[paths.LOCK]


def descriptors() -> list[int]:
    """The descriptors that a command must inherit to hold the node's lock; empty if it is not held."""
    return [_held[paths.LOCK]] if paths.LOCK in _held else []


@contextmanager
def _no_hang_up() -> Iterator[None]:
    """Ignore SIGHUP, which arrives when the controller disconnects.

    Without pipelining, Ansible gives modules a terminal. The operation must finish either way.
    """
    before = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    try:
        yield
    finally:
        signal.signal(signal.SIGHUP, before)


def _wait_for_lock(descriptor: int, timeout: float) -> None:
    if not clock.until(lambda: locks.acquire(descriptor), timeout, POLL_SECONDS):
        raise KubeopsError(
            "another run is in progress on this node",
            seen=f"{paths.LOCK} has been held for {timeout:g} s",
            fix="wait until the other run has finished, then run again",
        )
