# SPDX-License-Identifier: GPL-3.0-or-later
"""How the time of create_cluster.yml grows with the number of real workers, beside one control plane."""

from __future__ import annotations

import os
from collections.abc import Mapping

from tests.e2e.conftest import wanted_versions
from tests.lab import cgroups
from tests.lab.naming import Names
from tests.lab.paths import Paths

from . import runs
from .idle import idle_run
from .nodes import LAB_ID, Lab, settled
from .table import Row, render

WORKERS = sorted(int(count) for count in os.environ.get("KUBEOPS_BENCH_WORKERS", "2,8,25").split(","))


def rows(seconds: Mapping[int, float]) -> list[Row]:
    """The goal is that time grows no faster than the number of nodes."""
    few = min(seconds)
    return [
        Row(f"{count} workers", [took], goal=round((1 + count) / (1 + few), 2) if count > few else None)
        for count, took in seconds.items()
    ]


def main(lab: Lab) -> None:
    created: dict[int, float] = {}
    idle: dict[int, float] = {}
    control_plane = Names(Paths.from_environment().scope, LAB_ID).node_cgroup("cp1")
    try:
        for count in WORKERS:
            nodes = ["cp1:control_plane", *(f"w{number}:workers" for number in range(1, count + 1))]
            cluster = lab.fresh(wanted_versions()[-1], ",".join(nodes))
            # Otherwise it gets as little CPU time as each worker, and its components lose their Leases.
            with cgroups.favored(cgroups.detect(), control_plane):
                run = runs.playbook(cluster)
                print(f"{count} workers, bare nodes to verified:", run.profile(), sep="\n")
                created[count] = run.seconds
                run = idle_run(settled(cluster))
            print(f"{count} workers, nothing to do:", run.profile(), sep="\n")
            idle[count] = run.seconds
    finally:
        # Also if the machine could not carry the largest cluster.
        for name, seconds in (("bare nodes to verified", created), ("nothing to do", idle)):
            if seconds:
                print(render(f"growth ({name}, seconds)", rows(seconds)))
