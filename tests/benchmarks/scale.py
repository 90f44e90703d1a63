# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's share of a run, for ever more hosts, which answer with recorded results."""

from __future__ import annotations

import json
import os
import resource
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tools import paths

from .table import Row, render, verdict

SIZES = tuple(int(size) for size in os.environ.get("KUBEOPS_BENCH_HOSTS", "10,100,1000").split(","))
CONTROL_PLANES = 3
RECORDED = Path(__file__).parent / "recorded"
PREFLIGHT = ("kubeops.cluster.preflight", "kubeops.cluster.live_settings")
NEW = "new0"
# Goals
PREFLIGHT_SECONDS = 10.0
PREFLIGHT_MIB = 400
PINGS_RATIO = 1.5
ADDING_RATIO = 2.0


@dataclass(frozen=True)
class Run:
    """Processor seconds of everything and by action, memory of the largest process, and the number of tasks."""

    total: float
    seconds: Mapping[str, float]
    mib: int
    tasks: int = 0

    @property
    def preflight(self) -> float:
        return sum(self.seconds.get(action, 0.0) for action in PREFLIGHT)


def inventory(size: int, new: bool) -> dict[str, Any]:
    """A cluster of this size that matches its inventory; new: and one worker more, which is in no cluster yet."""
    common: dict[str, Any] = {
        "ansible_connection": "answering",
        "ansible_python_interpreter": "/usr/bin/python3",
        "kubeops_version": "1.36.3",
        "kubeops_vip": "10.9.0.1",
        "kubeops_endpoint": "10.9.0.1:8443",
        "kubeops_pod_subnet": "10.128.0.0/10",
        "kubeops_cni": "none",
    }
    first = {f"cp{number}": {"ansible_host": f"10.8.0.{number + 2}"} for number in range(CONTROL_PLANES)}
    others = {
        f"w{number}": {"ansible_host": f"10.9.{number // 250}.{number % 250 + 2}"}
        for number in range(CONTROL_PLANES, size)
    }
    joining = {NEW: {"ansible_host": "10.9.0.2"}} if new else {}
    registered = {"nodes": {name: host["ansible_host"] for name, host in {**first, **others}.items()}, "unfinished": []}
    common["answers"] = {"registered_nodes": registered}
    groups = {"control_plane": {"hosts": first}, "workers": {"hosts": {**others, **joining}}}
    return {"all": {"vars": common, "children": groups}}


def create(directory: Path, size: int, new: bool = False) -> Run:
    """Run create_cluster; new: add_nodes, for one worker."""
    return run(directory, size, f"kubeops.cluster.{'add_nodes' if new else 'create_cluster'}", new)


def pings(directory: Path, size: int) -> Run:
    """The baseline: a play of two pings."""
    play = directory / "pings.json"
    tasks: list[dict[str, Any]] = [{"ansible.builtin.ping": {}}] * 2
    play.write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]), encoding="utf-8")
    return run(directory, size, str(play))


def run(directory: Path, size: int, playbook: str, new: bool = False) -> Run:
    """Run a playbook on hosts that are not there; new: with one worker that has not joined."""
    hosts, times = directory / f"{size}.json", directory / "times"
    hosts.write_text(json.dumps(inventory(size, new)), encoding="utf-8")
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(paths.COLLECTIONS),
        "ANSIBLE_CALLBACK_PLUGINS": str(RECORDED / "callback"),
        "ANSIBLE_CONNECTION_PLUGINS": str(RECORDED / "connection"),
        "ANSIBLE_PIPELINING": "1",
        "KUBEOPS_TASK_TIMES": str(times),
    }
    program = Path(sys.executable).with_name("ansible-playbook")
    before = used()
    done = subprocess.run(
        [program, "-i", hosts, playbook],
        env=environment, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL,
    )  # fmt: skip
    if done.returncode:
        raise RuntimeError(f"{done.stdout[-3000:]}\n{done.stderr[-3000:]}")
    return read(times.read_text(encoding="utf-8"), used() - before)


def used() -> float:
    """Processor seconds of all processes that this one started."""
    found = resource.getrusage(resource.RUSAGE_CHILDREN)
    return found.ru_utime + found.ru_stime


def read(text: str, total: float) -> Run:
    """What the callback task_times wrote."""
    found = json.loads(text)
    seconds: Counter[str] = Counter()
    for action, used in found["tasks"]:
        seconds[action] += used
    return Run(total, seconds, found["mib"], len(found["tasks"]))


def verdicts(runs: Mapping[int, Run], adding: Mapping[int, Run], pinged: Run) -> list[str]:
    """What the goals say, for the largest cluster and against the smallest."""
    few, many = min(runs), max(runs)
    largest = runs[many]
    found = [
        (f"preflight of {many} hosts, processor seconds", largest.preflight, PREFLIGHT_SECONDS),
        (f"memory with {many} hosts, MiB", largest.mib, PREFLIGHT_MIB),
        (f"nothing to do on {many} hosts, against a play of two pings", largest.total / pinged.total, PINGS_RATIO),
        (f"adding a worker to {many} hosts, against {few}", adding[many].total / adding[few].total, ADDING_RATIO),
    ]
    return [verdict(*figure) for figure in found]


def profile(one: Run, size: int) -> list[str]:
    """Milliseconds for each host, by action. The rest is Ansible's start and its work between tasks."""
    seconds = {**one.seconds, "the rest": one.total - sum(one.seconds.values())}
    return [f"  {seconds[name] / size * 1000:7.0f} ms  {name}" for name in sorted(seconds, key=lambda x: -seconds[x])]


def main() -> None:
    """Processor time, so that other work on the machine does not count."""
    with tempfile.TemporaryDirectory() as name:
        directory, ends = Path(name), {min(SIZES), max(SIZES)}
        create(directory, CONTROL_PLANES + 1, new=True)  # fills the cache
        runs = {size: create(directory, size) for size in SIZES}
        adding = {size: create(directory, size, new=True) for size in ends}
        pinged = pings(directory, max(SIZES))
    # Growth is linear where a host costs no more than in a smaller cluster.
    hosts = [
        Row(f"{size} hosts", [one.total / size], goal=1.0 if size > min(SIZES) else None) for size, one in runs.items()
    ]
    hosts.append(Row(f"two pings of {max(SIZES)} hosts", [pinged.total / max(SIZES)]))
    print(render("scale (create_cluster with nothing to do, processor seconds of the controller for each host)", hosts))
    print("\n".join(verdicts(runs, adding, pinged)))
    print(f"processor time for each of {max(SIZES)} hosts", *profile(runs[max(SIZES)], max(SIZES)), sep="\n")
