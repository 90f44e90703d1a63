# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of ansible-playbook with a log file, and the fault that may hit it."""

from __future__ import annotations

import re
import shlex
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path

from tests.e2e.cluster import POLL_SECONDS, REPO, PlaybookRun, kill_controller
from tests.e2e.fault_generator.access import ClusterError

from .sequence import KILL, Step
from .site import Site

PLAN_TASK = "Report the plan"
RUN_SECONDS = 2400
SECONDS_INTO_TASK = 0.5
SECONDS_WITHOUT_POWER = 15
_WORK_BEGINS = re.compile(rf"^(?:TASK \[.*{PLAN_TASK}\]|changed: \[)", re.MULTILINE)
_TASK = re.compile(r"^TASK \[(.*)\]", re.MULTILINE)


def working_tasks(output: str) -> list[str]:
    """The tasks after the plan or the first change. A fault in an earlier one would test little."""
    begin = _WORK_BEGINS.search(output)
    return _TASK.findall(output, begin.end()) if begin else []


def run(site: Site, command: Sequence[str], log: Path, fault: Step | None = None) -> tuple[PlaybookRun, str]:
    """Returns the run, and the task that the fault has hit, if any."""
    started, hit = time.monotonic(), ""
    log.write_text(f"$ {shlex.join(command)}\n")
    with log.open("a") as output:
        process = subprocess.Popen(
            command, cwd=REPO, env=site.environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
            start_new_session=True,
        )  # fmt: skip
    try:
        while process.poll() is None:
            if time.monotonic() - started > RUN_SECONDS:
                raise ClusterError(f"the run did not end within {RUN_SECONDS} s; see {log}")
            if fault and not hit and len(working_tasks(log.read_text(errors="replace"))) >= fault.task:
                time.sleep(SECONDS_INTO_TASK)
                hit = working_tasks(log.read_text(errors="replace"))[-1]
                if fault.fault == KILL:
                    break
                _cut_power(site, fault.host)
            time.sleep(POLL_SECONDS)
    finally:
        if process.poll() is None:
            kill_controller(process.pid)
    return PlaybookRun(process.wait(), log.read_text(errors="replace"), time.monotonic() - started), hit


def _cut_power(site: Site, host: str) -> None:
    try:
        site.power_off(host)
        time.sleep(SECONDS_WITHOUT_POWER)
    finally:
        site.power_on()
