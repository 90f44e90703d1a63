# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a playbook or a script, keeps its output, and shows where the time went."""

from __future__ import annotations

import os
import re
import subprocess
import time
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.e2e.cluster import REPO, Cluster, PlaybookRun

LOGS = REPO / ".build" / "benchmarks"
SLOWEST = {"PLAY": 4, "TASK": 8}
HEADING = re.compile(r"(PLAY|TASK|RUNNING HANDLER) (?:\[(.*)\]|RECAP) \*")


@dataclass(frozen=True)
class Run(PlaybookRun):
    """cpu: seconds of the process and its children. times: when each line of the output came, in seconds."""

    cpu: float
    times: Sequence[float]
    log: Path

    def profile(self) -> str:
        lines = [f"  {self.seconds:.1f} s, with {self.cpu:.1f} s of controller CPU; output in {self.log}"]
        for kind, count in SLOWEST.items():
            lines += [f"  {took:7.1f} s  {kind.lower()}: {name}" for name, took in self.spent(kind).most_common(count)]
        return "\n".join(lines)

    def spent(self, kind: str) -> Counter[str]:
        """Seconds of each PLAY or TASK, summed by name. The callback stage_timer would show an upgrade as one stage."""
        spent: Counter[str] = Counter()
        name, since = "(start of Ansible)", 0.0
        for now, line in zip(self.times, self.output.split("\n")):
            if (heading := HEADING.match(line)) and (kind == "TASK" or heading[1] == "PLAY"):
                spent.update({name: now - since})
                name, since = heading[2] or "(end of Ansible)", now
        spent.update({name: self.seconds - since})
        return spent


def measured(name: str, argv: Sequence[str], environment: Mapping[str, str]) -> Run:
    """Run a command, which must succeed. Each line of its log begins with the seconds since the start."""
    LOGS.mkdir(parents=True, exist_ok=True)
    log = LOGS / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}.log"
    lines, times = [], []
    started = time.monotonic()
    with (
        log.open("a", buffering=1, encoding="utf-8") as file,
        subprocess.Popen(
            argv, cwd=REPO, env={**environment, "PYTHONUNBUFFERED": "1"}, text=True, errors="replace",
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        ) as process,
    ):  # fmt: skip
        for line in process.stdout or ():
            lines.append(line)
            times.append(time.monotonic() - started)
            file.write(f"{times[-1]:7.1f}  {line}")
        # Not getrusage, which would also count what other threads run meanwhile.
        status, usage = os.wait4(process.pid, 0)[1:]
        process.returncode = os.waitstatus_to_exitcode(status)
    cpu = usage.ru_utime + usage.ru_stime
    run = Run(process.returncode, "".join(lines), time.monotonic() - started, cpu, times, log)
    if run.rc:
        raise RuntimeError(f"{name} failed:\n{run.refusals[-3000:] or run.tail()}\n{run.profile()}")
    return run


def playbook(cluster: Cluster, name: str = "create_cluster", **variables: object) -> Run:
    return measured(name, cluster.command(playbook=name, extra=variables), cluster.environment)


def script(name: str, settings: Mapping[str, str]) -> Run:
    """Run one of this directory's scripts, and print its stages and retries."""
    run = measured(name, [str(Path(__file__).with_name(name))], {**os.environ, **settings})
    notes = re.findall(r"^  (?:\d+ s  |retry: ).*", run.output, re.MULTILINE)
    print(f"{name}: {run.seconds:.1f} s; output in {run.log}", *notes, sep="\n")
    return run


def middle(done: Sequence[Run]) -> Run:
    """The run with the median time."""
    return sorted(done, key=lambda run: run.seconds)[len(done) // 2]


def stage_seconds(text: str, name: str) -> float:
    """Of stages whose names begin like that, as nodes.sh prints them."""
    return float(sum(int(seconds) for seconds in re.findall(rf"^ *(\d+) s  {re.escape(name)}", text, re.MULTILINE)))
