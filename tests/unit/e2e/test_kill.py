# SPDX-License-Identifier: GPL-3.0-or-later
"""A controller that a test kills must not finish its task."""

from __future__ import annotations

import os
import select
import subprocess
import sys
from pathlib import Path

from tests.e2e.cluster import kill_controller


def test_the_running_task_ends_with_the_controller(tmp_path: Path) -> None:
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    task = f"exec >{pipe}; echo; sleep 30; echo finished"
    command = [Path(sys.executable).with_name("ansible"), "localhost", "-m", "raw", "-a", task]
    with (
        os.fdopen(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)) as output,
        subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True) as controller,
    ):
        assert select.select([output], [], [], 120)[0], "the task did not start"
        kill_controller(controller.pid)
        os.set_blocking(output.fileno(), True)
        assert output.read() == "\n"
