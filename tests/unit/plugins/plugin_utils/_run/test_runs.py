# SPDX-License-Identifier: GPL-3.0-or-later
"""A killed run blocks nothing on its own controller. One elsewhere is judged by its last renewal."""

from __future__ import annotations

import os
import socket
import subprocess

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import processes
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import runs

HERE = socket.gethostname()


def test_a_run_of_this_controller_counts_as_long_as_its_process_lives() -> None:
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as process:
        assert process.stdin and process.stdout
        process.stdin.write(b"!")
        assert process.stdout.read(1) == b"!", "it is cat by now, and no copy of this process"
        began = processes.began(process.pid)
        run = {"holder": f"{HERE} {process.pid} {began}", "silent": 7300}
        assert began > 0
        assert runs.other(run) == f"process {process.pid} on {HERE}, last active 2 hours ago"
        assert runs.other({**run, "holder": f"{HERE} {process.pid} {began - 1}"}) == "", "another has its number now"
        process.kill()
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        assert runs.other(run) == "", "killed, and nobody has asked how it ended"
    assert runs.other(run) == ""


@pytest.mark.parametrize(("silent", "works"), [(60, True), (runs.SILENT_SECONDS, False)])
def test_a_run_of_another_controller_counts_until_it_is_silent(silent: int, works: bool) -> None:
    assert bool(runs.other({"holder": "awx-job-7 12 345", "silent": silent})) is works


def test_this_run_is_no_other() -> None:
    assert runs.other({}) == ""
    assert runs.other({"holder": runs.this_run(), "silent": 0}) == ""
