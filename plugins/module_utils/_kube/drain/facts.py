# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The input of a drain prediction as plain data, for the upgrade gates on the controller (pure)."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any

from ..._core import timestamps
from . import model, predict
from .down_nodes import Needed
from .predict import Seen

Items = Iterable[Mapping[str, Any]]
_DEFAULTS = {field.name: field.default for field in dataclasses.fields(model.Pod)}


def summary(
    nodes: Items,
    pods: Items,
    budgets: Items,
    needed: Iterable[Needed] = (),
    grace: Mapping[str, int] | None = None,
    *,
    now: datetime | None = None,
) -> dict[str, Any]:
    """Summarize nodes, budgets, pods that could block a drain, and pods that are their workload's only replica."""
    known = [model.budget(item) for item in budgets]
    index = model.Budgets(known)
    found = [pod for pod in model.leaving([model.pod(item) for item in pods]) if not pod.finished]
    return {
        "nodes": [dataclasses.asdict(model.node(item)) for item in nodes],
        "pods": [_brief(pod) for pod in found if _matters(pod, index)],
        "budgets": [dataclasses.asdict(budget) for budget in known],
        "sole": [{"pod": pod.key, "node": pod.node, "owner": pod.owner} for pod in predict.sole(found)],
        "needed": [dataclasses.asdict(entry) for entry in needed],
        "grace": dict(grace or {}),
        "now": now.isoformat() if now else "",
    }


def _matters(pod: model.Pod, budgets: model.Budgets) -> bool:
    return not pod.owner or bool(pod.empty_dirs or pod.extended or budgets.covering(pod))


def _brief(pod: model.Pod) -> dict[str, Any]:
    """Without the values that are the default. Ansible copies a result several times."""
    return {name: value for name, value in vars(pod).items() if value != _DEFAULTS[name]}


def seen(data: Mapping[str, Any]) -> Seen:
    """Convert the result of summary() back."""
    return Seen(
        nodes=tuple(model.Node(**entry) for entry in data["nodes"]),
        pods=tuple(_pod(entry) for entry in data["pods"]),
        budgets=tuple(model.Budget(**entry) for entry in data["budgets"]),
        needed=tuple(Needed(**entry) for entry in data.get("needed", ())),
        grace=data.get("grace", {}),
        now=timestamps.moment(data["now"]) if data.get("now") else None,
    )


def _pod(entry: Mapping[str, Any]) -> model.Pod:
    fields: dict[str, Any] = {name: tuple(value) if isinstance(value, list) else value for name, value in entry.items()}
    return model.Pod(**fields)
