# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How far a run is, and how long it still needs (pure)."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from ....module_utils._core import duration

if TYPE_CHECKING:
    from ..._rules.upgrade.result import PlanResult


def text(plan: PlanResult, batch: Sequence[str], *, static_pods: bool, worked: float) -> str:
    """Such as "node 12 of 200, about 3 h left".

    batch: the hosts that come next. worked: seconds since the first worker began.
    """
    order, (step, *further) = plan["order"], plan["road"]["hops"]
    servers = order["control_planes"] if step["to"] else []
    batches = [*([name] for name in order["kubelets"]), *order["batches"]]
    if static_pods:
        turn = servers.index(batch[0])
        place = f"control plane {turn + 1} of {len(servers)}"
    else:
        done = batches.index(list(batch))
        turn = len(servers) + done
        place = _nodes(sum(map(len, batches[:done])), len(batch), sum(map(len, batches)))
    turns = len(servers) + len(batches)
    # The plan's estimate holds until a batch of workers has shown the real pace.
    finished = turn - (turns - len(order["batches"]))
    per_turn = worked / finished if finished > 0 else plan["disruption"]["seconds"] / (turns * (1 + len(further)))
    left = per_turn * (turns - turn + turns * len(further))
    version = f" to {step['to']}" if further else ""
    return f"{place}{version}, {duration.estimate(round(left))} left"


def _nodes(done: int, due: int, total: int) -> str:
    return f"node {done + 1} of {total}" if due == 1 else f"nodes {done + 1}-{done + due} of {total}"
