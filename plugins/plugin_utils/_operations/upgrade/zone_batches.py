# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Batches within one zone that are as large as PodDisruptionBudgets and free capacity allow (pure)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._kube.drain.quantities import is_extended

Pod = Mapping[str, Any]


class Simulation:
    """Drains nodes in turn, and moves their pods, so that a later batch counts the pods that it has received.

    capacity: the summary of _kube/drain/capacity.py. reasons: by a batch's first node, its zone and what limits it.
    """

    def __init__(self, capacity: Mapping[str, Any]) -> None:
        self.reasons: dict[str, str] = {}
        self._zones: Mapping[str, str] = capacity["zones"]
        self._allowed: Mapping[str, int] = capacity["allowed"]
        self._spare: Mapping[str, int] = capacity["spare"]
        self._daemons: Mapping[str, Sequence[str]] = capacity["daemons"]
        self._places: Sequence[Sequence[str]] = capacity["places"]
        self._free: dict[str, Counter[str]] = {name: Counter(free) for name, free in capacity["free"].items()}
        self._pods: dict[str, dict[str, Pod]] = {name: {} for name in self._free}
        for pod in capacity["pods"]:
            self._pods[pod["node"]][pod["key"]] = pod

    def drain(self, batch: Sequence[str]) -> None:
        """Drain a batch of a fixed size."""
        for node in batch:
            self._empty(node, batch)

    def batches(
        self, nodes: Sequence[str], most: int, cap: str = "upgrade_cluster_max_unavailable"
    ) -> Iterator[list[str]]:
        """Divide and drain these nodes, zone by zone. A batch has at least one node, and not more than most.

        cap: what to call that limit.
        """
        for zone in dict.fromkeys(self._zones[node] for node in nodes):
            left = [node for node in nodes if self._zones[node] == zone]
            while left:
                batch, limit = self._grown(left, most, cap)
                left = [node for node in left if node not in batch]
                where = f"zone {zone}" if zone else "no zone"
                self.reasons[batch[0]] = f"{where}; limited by {limit}" if limit else where
                yield batch

    def _grown(self, nodes: Sequence[str], most: int, cap: str) -> tuple[list[str], str]:
        """The first node and all that can join it, and the first reason why one cannot."""
        guarded = {node: self._counted(node) for node in nodes}
        batch, evicted = [nodes[0]], guarded[nodes[0]]
        if limit := self._empty(nodes[0], batch):
            return batch, limit
        for node in nodes[1:]:
            if len(batch) >= most:
                return batch, cap
            why = self._exceeded(evicted, guarded[node]) or self._empty(node, {*batch, node}, all_or_none=True)
            limit = limit or why
            if not why:
                batch.append(node)
                evicted.update(guarded[node])
        return batch, limit

    def _counted(self, node: str) -> Counter[str]:
        """The node's pods by budget and by workload."""
        keys = (key for pod in self._pods[node].values() for key in (*pod["budgets"], pod["workload"]) if key)
        return Counter([*keys, *self._daemons.get(node, ())])

    def _exceeded(self, evicted: Counter[str], more: Counter[str]) -> str:
        """The budget or workload that the batch and one more node would exceed together.

        A node that exceeds a budget on its own has to wait for replacements in any batch.
        """
        for key, count in more.items():
            if not evicted[key]:
                continue
            if key in self._spare:
                if evicted[key] + count > self._spare[key]:
                    return f"the replicas of {key}"
            elif evicted[key] + count > self._allowed[key]:
                return f"PodDisruptionBudget {key}, which allows {self._allowed[key]} disruption(s)"
        return ""

    def _empty(self, node: str, away: Collection[str], *, all_or_none: bool = False) -> str:
        """Move the node's pods, the most constrained and largest first. Returns why one has to stay, if any."""
        moved: list[tuple[Pod, str]] = []
        why = ""
        for pod in sorted(self._pods[node].values(), key=self._ease):
            if target := self._target(pod, away):
                self._move(pod, node, target)
                moved.append((pod, target))
                continue
            why = why or f"free capacity: no other node could run pod {pod['key']}"
            if all_or_none:
                for moved_node, there in moved:
                    self._move(moved_node, there, node)
                break
        return why

    def _ease(self, pod: Pod) -> tuple[int, int, int, int]:
        needs = pod["requests"]
        devices = sum(amount for name, amount in needs.items() if is_extended(name))
        return -devices, len(self._places[pod["place"]]), -needs.get("memory", 0), -needs.get("cpu", 0)

    def _target(self, pod: Pod, away: Collection[str]) -> str:
        """The node with the fewest pods that has room for this one; empty if there is none."""
        nodes = sorted(self._places[pod["place"]], key=lambda node: len(self._pods[node]))
        return next((node for node in nodes if node not in away and self._fits(pod, node)), "")

    def _fits(self, pod: Pod, node: str) -> bool:
        if pod["apart"] and any(other["apart"] == pod["apart"] for other in self._pods[node].values()):
            return False
        return all(self._free[node][name] >= amount for name, amount in pod["requests"].items())

    def _move(self, pod: Pod, source: str, target: str) -> None:
        self._pods[target][pod["key"]] = self._pods[source].pop(pod["key"])
        self._free[source].update(pod["requests"])
        self._free[target].subtract(pod["requests"])
