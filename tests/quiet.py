# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps large clusters, and measurements of time and of lost requests, apart from the rest of the same `make test`.

Both wait for the end of the unit and integration tests, which have time limits of their own. A measurement also pauses
the linters.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
from collections.abc import Iterator
from pathlib import Path

# Names a file that is locked while those tests run. The same name with MEASURING is locked during measurements.
VARIABLE = "KUBEOPS_TEST_BUSY"
MEASURING = ".measuring"
_locks = contextlib.ExitStack()


@contextlib.contextmanager
def busy(file: Path) -> Iterator[None]:
    """Until the block ends, `wait` blocks in every process whose KUBEOPS_TEST_BUSY names this file."""
    with file.open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def wait_while_busy() -> None:
    """Return when the unit and integration tests have ended, and at once outside `make test`."""
    if name := os.environ.get(VARIABLE):
        with Path(name).open("a") as lock:
            fcntl.flock(lock, fcntl.LOCK_SH)


def wait() -> None:
    """Call this before a measurement. It waits for the other tests, and pauses the linters until the file ends."""
    wait_while_busy()
    if name := os.environ.get(VARIABLE):
        fcntl.flock(_locks.enter_context(Path(name + MEASURING).open("a")), fcntl.LOCK_SH)  # noqa: SIM115 - see release


def release() -> None:
    """End the measurements of this process. conftest.py calls it after each test file."""
    _locks.close()


def measuring() -> bool:
    """Whether any process has called `wait`, and not yet `release`."""
    if not (name := os.environ.get(VARIABLE)):
        return False
    with Path(name + MEASURING).open("a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False
