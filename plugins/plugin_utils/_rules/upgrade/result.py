# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys of upgrade_plan's result, which the roles register as plan_upgrade_result."""

from __future__ import annotations

from typing import Any, TypedDict

from ....module_utils._version.upgrade_path import PathData
from ....module_utils._version.verdict import VerdictData


class Disruption(TypedDict, total=False):
    """Empty if a patch or a migration was planned without the cluster."""

    api_server_restarts: int
    nodes_drained: list[str]
    pods_evicted: int
    workloads_interrupted: list[str]
    static_pods_restarted: list[str]
    seconds: int
    api_stops: bool
    apis_removed: list[str]
    drains_saved_by_last_hop: int


class Group(TypedDict):
    """Workers with a common batch size."""

    name: str
    batches: list[list[str]]


class Order(TypedDict, total=False):
    """The hosts of the next step; empty if there is none. drains and left_out have node names.

    kubelets: control plane nodes whose kubelet is due. batches: of workers. reasons: for the size of each batch.
    most: how many workers may be unavailable; 0 for no limit. canary: the number of canaries.
    """

    control_planes: list[str]
    kubelets: list[str]
    batches: list[list[str]]
    groups: list[Group]
    most: int
    canary: int
    drains: list[list[str]]
    left_out: list[str]
    reasons: list[str]


class PlanResult(TypedDict, total=False):
    """Only an upgrade has obstacles, and only a patch or a migration has changes. A rehearsal has only road."""

    allowed: bool
    verdicts: list[VerdictData]
    obstacles: list[dict[str, Any]]
    changes: list[dict[str, Any]]
    road: PathData
    order: Order
    support: dict[str, str]
    disruption: Disruption
    diffs: dict[str, dict[str, str]]
    table: str
