# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that flannel and kube-proxy run steadily on Windows nodes (pure).

A Ready node does not show this: the kubelet only requires a CNI configuration file.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timezone
from typing import Any

from ..._kube import api_object
from ..._network.cni.windows_manifest import FLANNEL, PROXY
from ..verify import judge, model

Object = Mapping[str, Any]
# Namespace by DaemonSet.
DAEMON_SETS = {FLANNEL: "kube-flannel", PROXY: "kube-system"}
# Longer than the first two delays of a crash loop, which are 10 and 20 seconds.
STEADY_SECONDS = 30
NODE = "node"
EPOCH = datetime.fromtimestamp(0, timezone.utc)
MESSAGE_CHARACTERS = 500


@dataclass(frozen=True)
class Check:
    """The result of one check of one node. fix is empty if it passed."""

    node: str
    name: str
    detail: str
    fix: str = ""

    @property
    def passed(self) -> bool:
        """Whether the check passed."""
        return not self.fix


@dataclass(frozen=True)
class Observed:
    """Nodes by name, and the pods of each DaemonSet that exists."""

    nodes: Mapping[str, Object]
    pods: Mapping[str, Sequence[Object]]
    now: datetime


@dataclass(frozen=True)
class Expected:
    """daemon_sets: whether the DaemonSets must exist. Those that exist are always checked.

    version: the kubelet version after an upgrade. not_before: when that upgrade restarted the kubelet. Until the
    kubelet reports again, the API server shows the old status of its pods.
    """

    nodes: Sequence[str]
    daemon_sets: bool = True
    version: str = ""
    not_before: datetime = EPOCH


def checks(expected: Expected, observed: Observed) -> Iterator[Check]:
    """The Node and its network pods, for each node."""
    names = [name for name in DAEMON_SETS if expected.daemon_sets or name in observed.pods]
    for node in expected.nodes:
        yield _node(node, observed.nodes.get(node), expected.version, needs_network=bool(names))
        yield from (_daemon(node, name, expected, observed) for name in names if node in observed.nodes)


def hopeless(expected: Expected, observed: Observed) -> bool:
    """Whether waiting cannot help, because a DaemonSet is missing."""
    return expected.daemon_sets and set(observed.pods) != set(DAEMON_SETS)


def _node(name: str, item: Object | None, version: str, needs_network: bool) -> Check:
    if item is None:
        return Check(name, NODE, "the Node is not registered", f"run add_nodes -e node={name}")
    node = model.node_from_api(item)
    fix = "check C:\\var\\log\\kubelet\\kubelet.log on the server"
    if version and node.version != version:
        return Check(name, NODE, f"the kubelet reports version {node.version}, expected {version}", fix)
    if node.ready.ready:
        return Check(name, NODE, f"Ready, kubelet {node.version}")
    if judge.lacks_network(node):
        fix = f"get the pod {FLANNEL} running first" if needs_network else ""
    return Check(name, NODE, f"the Node is not Ready: {node.ready.reason}", fix)


def _daemon(node: str, name: str, expected: Expected, observed: Observed) -> Check:
    kubectl = f"kubectl -n {DAEMON_SETS[name]}"
    if name not in observed.pods:
        return Check(node, name, f"the DaemonSet {name} does not exist", "run create_cluster without --limit")
    pods = [pod for pod in observed.pods[name] if pod["spec"].get("nodeName") == node]
    pod = next((pod for pod in pods if not pod["metadata"].get("deletionTimestamp")), None)
    if pod is None:
        return Check(node, name, f"{name} has no pod on this node", f"run {kubectl} describe daemonset {name}")
    own = pod["metadata"]["name"]
    fix = f"run {kubectl} describe pod {own}, and {kubectl} logs {own}"
    status: Object = next(iter(pod.get("status", {}).get("containerStatuses") or ()), {})
    started = status.get("state", {}).get("running", {}).get("startedAt")
    if not started or not api_object.is_ready(pod):
        return Check(node, name, f"pod {own} is not ready: {model.pod_condition(pod).reason}{_history(status)}", fix)
    became_ready = api_object.ready_condition(pod).get("lastTransitionTime") or started
    seconds = (observed.now - max(_time(started), _time(became_ready), expected.not_before)).total_seconds()
    if seconds < STEADY_SECONDS:
        detail = f"pod {own} has been ready for {seconds:.0f} s, less than {STEADY_SECONDS} s{_history(status)}"
        return Check(node, name, detail, fix)
    return Check(node, name, f"ready, {status.get('restartCount', 0)} restarts")


def _history(status: Object) -> str:
    last = status.get("lastState", {}).get("terminated")
    if not last:
        return ""
    output = tail(last.get("message", ""))
    text = f"; {status.get('restartCount', 0)} restarts, last exit code {last.get('exitCode')}"
    return f"{text}: {output}" if output else text


def tail(message: str) -> str:
    """The end of a container's output, on one line."""
    return " ".join(message.split())[-MESSAGE_CHARACTERS:]


def _time(text: str) -> datetime:
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


def unfinished(nodes: Mapping[str, model.SeenNode], now: datetime) -> list[str]:
    """Windows nodes that an interrupted run may have left: never verified, and either new or without a pod network."""
    recent = model.unfinished({name: replace(node, testable=True) for name, node in nodes.items()}, now)
    never = [name for name, node in nodes.items() if not node.testable and not node.verified_network]
    return [name for name in never if name in recent or judge.lacks_network(nodes[name])]
