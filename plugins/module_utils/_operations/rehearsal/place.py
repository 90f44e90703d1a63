# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The directory of a copy: private, locked by one run at a time, and removed by systemd after an interrupted run."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ..._core import clock, locks, paths
from ..._core.errors import Refusal
from ..._core.runner import Runner

DIRECTORY = f"{paths.STATE}/control-plane-copy"
# Longest pause between two tasks of a run, such as those that transfer the copy to another host.
LEASE = "15min"
SECONDS_OF_ANOTHER_RUN = 5.0


@contextmanager
def new(runner: Runner, directory: str) -> Iterator[Path]:
    """Recreate and lock the directory. It is removed after an error."""
    remove(runner, directory)
    Path(directory).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    Path(directory).mkdir(mode=0o700)
    try:
        with held(runner, directory) as place:
            yield place
    except BaseException:
        remove(runner, directory)
        raise


@contextmanager
def held(runner: Runner, directory: str) -> Iterator[Path]:
    """Lock the directory against other runs and the cleanup timer, and restart that timer afterwards."""
    handle = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    try:
        if not clock.until(lambda: locks.acquire(handle), SECONDS_OF_ANOTHER_RUN):
            raise Refusal(
                "another run is using the copy of a control plane on this host",
                seen=f"{directory} is locked",
                fix="wait for that run to finish",
                rule="copy_in_use",
            )
        lease(runner, directory)
        yield Path(directory)
        if Path(directory).exists():
            lease(runner, directory)
    finally:
        os.close(handle)


def lease(runner: Runner, directory: str) -> None:
    """Let systemd remove the directory later, once no run holds it."""
    end(runner, directory)
    words = ["systemd-run", f"--unit={unit(directory)}", "--collect", "--quiet", f"--on-active={LEASE}"]
    runner.run([*words, "flock", directory, "rm", "-rf", directory], timeout=30)


def unit(directory: str) -> str:
    """Return the name of the directory's cleanup timer."""
    return f"kubeops-{Path(directory).name}-end"


def end(runner: Runner, directory: str) -> None:
    """Cancel the cleanup timer, and its service, which may be waiting for the lock."""
    name = unit(directory)
    runner.run(["systemctl", "stop", f"{name}.timer", f"{name}.service"], timeout=30, check=False)


def remove(runner: Runner, directory: str) -> bool:
    """Remove the copy and its lease; False where there is none."""
    if not Path(directory).exists():
        return False
    with held(runner, directory):
        shutil.rmtree(directory)
        end(runner, directory)
    return True
