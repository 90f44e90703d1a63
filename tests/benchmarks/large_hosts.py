# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's processor time for each batch, on simulated hosts.

Ansible runs the real roles. Stand-ins answer for the modules (tests/rehearsal.py), so packing a module and SSH are not
counted. The plan has all workers, and a failure ends the run after the batches that are measured.
"""

from __future__ import annotations

import json
import os
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path
from typing import Any
from unittest.mock import patch

from tests.rehearsal import DECISIONS, REHEARSED, STAND_IN, Rehearsal, play, role

from .scale import RECORDED

SIZES = sorted(int(size) for size in os.environ.get("KUBEOPS_BENCH_HOSTS", "30,200").split(","))
CONTROL_PLANES = ("cp1", "cp2", "cp3")
GOAL_SECONDS = 5
OLD, NEW = "1.35.6", "1.36.3"
ENOUGH = "the benchmark has seen enough"
Batches = Sequence[Sequence[str]]


@dataclass(frozen=True)
class Scene:
    """marker: a task that runs once for each batch. last: the call that fails in the batch after those measured."""

    plays: Sequence[Mapping[str, Any]]
    marker: str
    last: str
    answers: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    roles: Sequence[str] = REHEARSED
    decisions: Sequence[str] = DECISIONS


def batches_of(workers: Sequence[str]) -> list[list[str]]:
    """Two single nodes, then a tenth of the workers at a time."""
    size = max(len(workers) // 10, 1)
    rest = [list(workers[start : start + size]) for start in range(2, len(workers), size)]
    return [[workers[0]], [workers[1]], *rest]


def rolling(name: str, hop: Mapping[str, str], batches: Batches) -> Scene:
    """The control plane is done already."""
    workers = [host for batch in batches for host in batch]
    steps = [{"node": host, "component": "kubelet", "from": OLD, "to": NEW, "why": "requested"} for host in workers]
    order = {"control_planes": [], "kubelets": [], "left_out": [], "most": 0, "batches": batches, "drains": batches}
    plan = {
        "allowed": True,
        "verdicts": [],
        "disruption": {"seconds": 60 * len(batches)},
        "road": {"hops": [{**hop, "control_planes": [], "kubelets": workers, "steps": steps}], "target": hop["to"]},
        "order": {**order, "canary": 1, "groups": [{"name": "workers", "batches": batches}]},
    }
    facts = {"name": "node", "binaries": {"kubelet": OLD, "kubeadm": OLD}, "runtime": {}}
    answers: dict[str, Mapping[str, Any]] = {
        "upgrade_node_facts": {"ansible_facts": {"kubeops_upgrade": facts}},
        "upgrade_cluster_facts": {"cluster": {"nodes": [], "api_servers": [], "run": {}}},
        "upgrade_plan": plan,
        "patch_facts": {"packages": [], "reboot": []},
    }
    return Scene([play("control_plane:workers", role(name))], "Begin a batch", "node_drain", answers)


def runtime_restarts(batches: Batches) -> Scene:
    task = {**role("container_runtime", "restart"), "loop": batches}
    task["loop_control"] = {"loop_var": "__container_runtime_batch"}
    last = "create/container_runtime.py:restart"
    return Scene([play("control_plane:workers", task)], "Restart the runtime", last, {}, ["container_runtime"], ())


def serial_play(batches: Batches) -> Scene:
    """rotate_ca, renew_certificates, move_endpoint and take_over_cluster leave the batches to Ansible."""
    work = {"name": "Work", "kubeops.cluster.node_step": {"function": "work"}}
    serial = {**play("workers", work), "serial": [len(batch) for batch in batches], "any_errors_fatal": True}
    return Scene([serial], "Work", "work", {}, (), ())


# migrate_cluster has the batches of patch_nodes.
SCENES: Mapping[str, Callable[[Batches], Scene]] = {
    "upgrade_cluster": lambda batches: rolling("upgrade_cluster", {"kind": "minor", "from": OLD, "to": NEW}, batches),
    "patch_nodes": lambda batches: rolling("patch_nodes", {"kind": "patch_nodes", "from": "", "to": ""}, batches),
    "runtime restarts": runtime_restarts,
    "a serial play's task": serial_play,
}


def measure(directory: Path, name: str, size: int) -> dict[str, float]:
    """Seconds for a batch of one node, and of a tenth. The first batch also loads code, so it is left out."""
    workers = [f"w{number}" for number in range(size - len(CONTROL_PLANES))]
    batches = batches_of(workers)
    scene = SCENES[name](batches)
    answers = {**scene.answers, f"{scene.last} {batches[3][0]}": {"failed": True, "msg": ENOUGH}}
    groups = {"control_plane": CONTROL_PLANES, "workers": workers}
    stage = Rehearsal(directory, groups, (), answers, roles=scene.roles, decisions=scene.decisions, builtins=STAND_IN)
    (directory / "manifest.json").write_text("{}")
    source = {"kubeops_package_source": "bundle", "kubeops_bundle": str(directory)}
    times = directory / "times"
    with patch.dict(os.environ, ANSIBLE_CALLBACK_PLUGINS=str(RECORDED / "callback"), KUBEOPS_TASK_TIMES=str(times)):
        run = stage.run_plays(scene.plays, kubeops_version=NEW, **source)
    assert ENOUGH in run.stdout, run.stdout[-3000:] + run.stderr[-3000:]
    marks = [seconds for task, seconds in json.loads(times.read_text())["starts"] if task == scene.marker]
    _first, single, tenth = (after - before for before, after in pairwise(marks))
    return {"1 node": single, "a tenth": tenth}


def render(found: Mapping[str, Mapping[int, Mapping[str, float]]]) -> Iterator[str]:
    few, many = SIZES[0], SIZES[-1]
    yield f"{'controller CPU s for each batch':34} {f'{few} hosts':>10} {f'{many} hosts':>10} {'growth':>7}  goal"
    for name, by_size in found.items():
        for batch, small in by_size[few].items():
            large = by_size[many][batch]
            verdict = f"<= {GOAL_SECONDS}: {'met' if large <= GOAL_SECONDS else 'MISSED'}"
            yield f"  {name:24}{batch:8} {small:10.2f} {large:10.2f} {large / max(small, 0.01):7.1f}  {verdict}"


def main() -> None:
    found: dict[str, dict[int, dict[str, float]]] = {name: {} for name in SCENES}
    for name, by_size in found.items():
        for size in SIZES:
            with tempfile.TemporaryDirectory() as directory:
                by_size[size] = measure(Path(directory), name, size)
    print(*render(found), sep="\n")
