# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recreates this node's unreachable pods, see addresses."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from ..._host.runtime import cri
from ..._kube.api import ApiClient, object_path
from ..._kubeadm import probe as node_probe
from . import addresses
from .model import SeenNode, node_from_api
from .probe import pods_of

RENEW, DELETE, SANDBOX, RELEASE = "renew", "delete", "sandbox", "release"
# Flannel's. With an address of another subnet, it takes no new pod: ensureAddr in plugins/main/bridge/bridge.go of
# containernetworking/plugins.
BRIDGE = "cni0"
POLL_SECONDS = 2.0


def plan(pods: Iterable[addresses.Pod], node: SeenNode, node_ranges: bool | None, gateways: Sequence[str] = ()) -> Plan:
    """Return a step for each pod, CNI agents first (pure). gateways: the addresses of the bridge, with their prefix."""
    listed = list(pods)
    outside = addresses.misplaced(listed, node)
    stale = [
        Step(RELEASE, gateway, f"this address of {BRIDGE} is from an earlier pod CIDR")
        for gateway in gateways
        if node_ranges and addresses.is_outside(gateway.partition("/")[0], node.ranges)
    ]
    if not (outside or stale) or (node_ranges is None and addresses.by_other_rules(outside, node)):
        return Plan()
    agents = [
        Step(RENEW, pod.label, "this CNI agent is older than the Node object", {"pod": pod})
        for pod in addresses.old_agents(listed, node)
    ]
    reason = f"its IP is outside the node's pod CIDR {', '.join(node.ranges)}"
    steps = [
        Step(DELETE if pod.controlled and not pod.has_data else SANDBOX, pod.label, reason, {"pod": pod})
        for pod in outside
    ]
    return Plan((*agents, *stale, *steps), (), {"unreachable": [pod.label for pod in outside]}, {"unreachable": []})


@dataclass(frozen=True)
class Here:
    """This node's container runtime, and the API with its kubelet's credentials."""

    runner: Runner
    client: ApiClient
    node_ranges: bool | None

    def plan(self) -> Plan:
        """The remaining steps."""
        name = node_probe.own_node_name()
        node = self.client.get(object_path("nodes", name)) if name else None
        if not node:
            return Plan()
        links = json.loads(self.runner.run(["ip", "-json", "address", "show", "type", "bridge"]).stdout or "[]")
        infos = (info for link in links if link.get("ifname") == BRIDGE for info in link["addr_info"])
        gateways = [f"{info['local']}/{info['prefixlen']}" for info in infos if info["scope"] == "global"]
        return plan(pods_of(self.client, name), node_from_api(node), self.node_ranges, gateways)

    def act(self, planned: Plan, timeout: float) -> None:
        """Carry out the steps, and wait until none is left."""
        for step in planned.steps:
            if step.action == RENEW:
                self._renew(step.data["pod"], timeout)
            elif step.action == RELEASE:
                self.runner.run(["ip", "address", "del", step.target, "dev", BRIDGE])
            elif step.action == DELETE:
                self._delete(step.data["pod"])
            else:
                self._new_sandbox(step.data["pod"])
        if not clock.until(lambda: not self.plan().changed, timeout, POLL_SECONDS):
            raise KubeopsError(
                f"pods still have IPs outside their node's pod CIDR after {timeout:g} s",
                seen="; ".join(step.target for step in self.plan().steps),
                fix="check that the CNI plugin on this node uses the new pod CIDR, then delete these pods",
            )

    def _renew(self, pod: addresses.Pod, timeout: float) -> None:
        """The other pods need the network that the new agent provides."""
        self._delete(pod)
        if not clock.until(self._has_agents, timeout, POLL_SECONDS):
            raise KubeopsError(
                f"the replacement of the CNI agent {pod.label} did not become ready within {timeout:g} s",
                seen="the other pods on the node were not touched",
                fix=f"check kubectl describe pods --namespace {pod.namespace}, then run the playbook again",
            )

    def _has_agents(self) -> bool:
        agents = [pod for pod in pods_of(self.client, node_probe.own_node_name()) if pod.agent]
        return bool(agents) and all(pod.ready for pod in agents)

    def _delete(self, pod: addresses.Pod) -> None:
        self.client.delete(object_path("pods", pod.name, pod.namespace))

    def _new_sandbox(self, pod: addresses.Pod) -> None:
        """For a pod with data or without a controller. The kubelet restarts it in a new sandbox with a new IP."""
        runtime = cri.local()
        for sandbox in runtime.sandboxes():
            if sandbox.ready and sandbox.uid == pod.uid:
                runtime.stop_sandbox(sandbox.id)
