# SPDX-License-Identifier: GPL-3.0-or-later
"""check_fleet against a real API server: 50 contexts against one, and the memory for 5,000 Nodes."""

from __future__ import annotations

import json
import subprocess
import tempfile
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

from tests import fleet
from tests.fleet import Data, Server

from . import table

CONTEXTS, RATIO = 50, 5
FEW, NODES, MIB = 5, 5000, 400
ROUNDS, WRITERS = 3, 4


def node(number: int, version: str) -> Data:
    """As large as a real Node, whose kubelet lists up to 50 images."""
    labels = {f"example.com/label-{index}": f"value-{number}" for index in range(15)}
    found = fleet.node(f"node-{number}", version, labels=labels)
    names = [f"registry.example.com/team/application-{index}" for index in range(50)]
    found["status"]["images"] = [{"names": [f"{name}@sha256:{number:064}", f"{name}:1.2.3"]} for name in names]
    return found


def add_nodes(server: Server, numbers: range) -> None:
    def add(share: range) -> None:
        with closing(server.api.kept()) as api:
            for number in share:
                api.create("/api/v1/nodes", node(number, server.version))

    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(add, [numbers[start::WRITERS] for start in range(WRITERS)]))


def verify(directory: Path, contexts: int, nodes: int) -> None:
    """A run that read less would be faster."""
    rows = json.loads((directory / "fleet.json").read_text())["clusters"]
    assert [len(row["nodes"]) for row in rows] == [nodes] * contexts
    assert {name for row in rows for name, check in row["checks"].items() if check["unread"]} == {"backups", "drift"}


def seconds(directory: Path, kubeconfig: Path, contexts: int) -> float:
    run = fleet.check(directory, [kubeconfig], dest="fleet.json", report="fleet.html")
    assert run.rc == 0, run.tail()
    verify(directory, contexts, FEW)
    return run.seconds


def tree_mib(pid: int) -> float:
    """The proportional set size of a process and all that it started."""
    listed = subprocess.run(["ps", "-e", "-o", "pid=,ppid="], capture_output=True, text=True, check=True).stdout
    parents, tree = dict(map(str.split, listed.splitlines())), [str(pid)]
    for member in tree:
        tree.extend(child for child, parent in parents.items() if parent == member)
    return sum(map(_mib, tree))


def _mib(pid: str) -> float:
    try:
        lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
    except OSError:  # it has just ended
        return 0.0
    return sum(int(line.split()[1]) for line in lines if line.startswith("Pss:")) / 1024


def peak(directory: Path, kubeconfig: Path) -> tuple[float, float]:
    """MiB of Ansible, its worker and kubectl together, and seconds."""
    command = [*fleet.PLAYBOOK, "-e", "check_fleet_dest=fleet.json check_fleet_report=fleet.html"]
    most, started, own = 0.0, time.monotonic(), fleet.environment(directory, kubeconfig)
    none = subprocess.DEVNULL
    with subprocess.Popen(command, cwd=directory, env=own, stdin=none, stdout=none, stderr=none) as process:
        while process.poll() is None:
            most = max(most, tree_mib(process.pid))
            time.sleep(0.02)
    verify(directory, 1, NODES)
    return most, time.monotonic() - started


def kubeconfig_of(directory: Path, server: Server, count: int) -> Path:
    access = (server.cluster(), server.user("admin", "system:masters"))
    return fleet.kubeconfig(directory / f"config-{count}", {f"c{number}": access for number in range(count)})


def speed(directory: Path, server: Server) -> None:
    """The API server shares the processors with the controller, and serves all 50 contexts."""
    one, many = (kubeconfig_of(directory, server, count) for count in (1, CONTEXTS))
    add_nodes(server, range(FEW))
    seconds(directory, one, 1)  # fills Ansible's caches
    alone, together = zip(*((seconds(directory, one, 1), seconds(directory, many, CONTEXTS)) for __ in range(ROUNDS)))
    rows = [table.Row("1 context", alone), table.Row(f"{CONTEXTS} contexts", together, RATIO)]
    print(table.render("check_fleet", rows))


def memory(directory: Path, server: Server) -> None:
    add_nodes(server, range(NODES))
    mib, took = peak(directory, kubeconfig_of(directory, server, 1))
    print(table.verdict(f"MiB of all processes for {NODES:,} Nodes, read in {took:.1f} s", mib, MIB))


def main(parts: Sequence[Callable[[Path, Server], None]] = (speed, memory)) -> None:
    for part in parts:
        with tempfile.TemporaryDirectory() as name, fleet.server(Path(name, "api"), fleet.versions()[-1]) as server:
            part(Path(name), server)
