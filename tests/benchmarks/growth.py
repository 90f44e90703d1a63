# SPDX-License-Identifier: GPL-3.0-or-later
"""How the time of create_cluster.yml grows with the number of real workers, beside one control plane."""

from __future__ import annotations

import os
from collections.abc import Mapping

from tests.e2e.conftest import wanted_versions

from .idle import idle_seconds
from .nodes import fresh, passed, remove
from .table import Row, render

WORKERS = sorted(int(count) for count in os.environ.get("KUBEOPS_BENCH_WORKERS", "2,8,25").split(","))


def rows(seconds: Mapping[int, float]) -> list[Row]:
    """The goal is that time grows no faster than the number of nodes."""
    few = min(seconds)
    return [
        Row(f"{count} workers", [took], goal=round((1 + count) / (1 + few), 2) if count > few else None)
        for count, took in seconds.items()
    ]


def main() -> None:
    created: dict[int, float] = {}
    idle: dict[int, float] = {}
    try:
        for count in WORKERS:
            nodes = ["cp1:control_plane", *(f"w{number}:workers" for number in range(1, count + 1))]
            cluster = fresh(wanted_versions()[-1], ",".join(nodes))
            created[count] = passed(cluster.run()).seconds
            idle[count] = idle_seconds(cluster)
    finally:
        remove()
        # Also if the machine could not carry the largest cluster.
        for name, seconds in (("bare nodes to verified", created), ("nothing to do", idle)):
            if seconds:
                print(render(f"growth ({name}, seconds)", rows(seconds)))
