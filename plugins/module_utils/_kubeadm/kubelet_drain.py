# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The node's side of kubelet settings that need a drain. The roles drain and uncordon it."""

from __future__ import annotations

from collections.abc import Mapping

from .._core import files, paths
from .._core.errors import Refusal
from .._core.plan import Step
from .._kube.drain import model, read
from .._kube.kubelet_api import as_kubelet
from . import kubelet_managers, kubelet_settings, probe

RULE = "kubelet.drain"
# The reason on the Node, by which a later run finds the cordon of an interrupted one.
CORDON = "kubelet settings"
DRAIN, RESET, UNCORDON = "drain", "remove", "uncordon"


def resets(texts: Mapping[str, str]) -> tuple[Step, ...]:
    """A step for each state file with which the kubelet would not start after its files get these texts, by path."""
    old, new = kubelet_settings.with_files({}), kubelet_settings.with_files(texts)
    root = new.flag("root-dir") or paths.KUBELET
    states = {name: text for name in kubelet_managers.POLICIES if (text := files.read_text(f"{root}/{name}"))}
    found = kubelet_managers.outdated(old, new, states)
    return tuple(Step(RESET, f"{root}/{name}", reason) for name, reason in found.items())


def own_node() -> model.Node:
    """This machine's Node. Without a response, it counts as schedulable and not Ready."""
    return model.node(probe.own_node() or {"metadata": {"name": ""}})


def is_drained(node: model.Node) -> bool:
    """Whether the node is cordoned and has only pods that a drain leaves, whoever drained it."""
    if not node.unschedulable:
        return False
    with as_kubelet() as api:
        return not read.remaining(api, node)


def refusal(reason: str) -> Refusal:
    """For a node that may not be drained."""
    fix = "run with -e kubeops_kubelet_drain=true, which drains one node at a time, or drain the node yourself first"
    return Refusal("the new kubelet settings need a drained node", reason, fix, rule=RULE)
