# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that an earlier run has left cordoned, and whose pod network or kube-proxy still does not work."""

from __future__ import annotations

from typing import TypedDict

from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.finding import some
from ..._run.host import Host
from ..._run.inputs import Result
from .upgrade import CONTROL_PLANE, Participants, operation, order

REPAIR = "find the cause with diagnose_cluster, repair it, then run again"


class Offline(TypedDict):
    """left_out: the failure of each of the hosts that the plan does not change. warnings: about the others."""

    hosts: list[str]
    left_out: dict[str, str]
    warnings: list[str]


def tolerate(host: Host, *, run: Participants, uncordoned: Result, trial: bool) -> Offline:
    """Raises KubeopsError if the run may not go on with them. A trial would roll back because of any failed node.

    uncordoned: the result of node_drain.
    """
    nodes = uncordoned.get("offline") or {}
    problems = {run["hosts"][node]: some(lines) for node, lines in nodes.items()}
    most = 0 if trial else int(host["upgrade_cluster_max_fail"])
    if len(problems) > most or any(name in host.group(CONTROL_PLANE) for name in problems):
        limit = "A trial needs all nodes" if trial else f"At most {most} workers may fail (upgrade_cluster_max_fail)"
        raise KubeopsError(
            f"an earlier run left {some(list(problems))} cordoned, and the pod network still does not work there. "
            f"{limit}, so the {operation(host)} has stopped",
            seen=some(list(problems.values())),
            fix=f"{REPAIR}. To put such a node back into service as it is, run: kubectl uncordon {' '.join(nodes)}",
        )
    planned = {name for batch in order(host)["batches"] for name in batch} if problems and run["stops"] else set()
    texts = {
        name: f"{name} stays cordoned and counts as failed (upgrade_cluster_max_fail), because its pod network still "
        f"does not work. Seen: {seen}."
        for name, seen in problems.items()
    }
    return {
        "hosts": list(problems),
        "left_out": {name: f"{text} Fix: {REPAIR}." for name, text in texts.items() if name not in planned},
        "warnings": [
            f"{text} It is checked again after its change." for name, text in texts.items() if name in planned
        ],
    }
