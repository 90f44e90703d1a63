# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts the plans of other modules into changes (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import accumulate
from typing import Any

from . import typical
from .decide import CLUSTER, Change


def of_upgrade(planned: Mapping[str, Any]) -> Iterator[Change]:
    """Convert the result of upgrade_plan: one change for each component of each node, or its patching changes.

    Their seconds add up to the plan's estimate, which knows the batches.
    """
    steps = (step for hop in planned["road"]["hops"] for step in hop["steps"])
    changes = [*(Change(**change) for change in planned.get("changes") or ()), *map(_of_step, steps)]
    weights = [0, *accumulate(change.seconds for change in changes)]
    for change, before, after in zip(changes, weights, weights[1:]):
        start, end = (planned["disruption"]["seconds"] * weight // max(1, weights[-1]) for weight in (before, after))
        yield replace(change, seconds=end - start)


def _of_step(step: Mapping[str, str]) -> Change:
    component, old, new = step["component"], step["from"], step["to"]
    change = f"upgrade {component} from {old} to {new}" if old else f"install {component} {new}"
    return Change("upgrade_cluster", step["node"] or CLUSTER, change, step["why"], seconds=1)


def of_results(stage: str, results: Mapping[str, Mapping[str, Any]]) -> Iterator[Change]:
    """What a module with a plan returned in check mode, by host."""
    for host, result in results.items():
        for step in result.get("plan") or ():
            change = f"{step['action']} {step['target']}"
            yield Change(stage, host, change, step["reason"], typical.seconds(stage))
