# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts the test pods in a cluster that may be broken or may forbid them, beside other runs.

Each run has a namespace of its own. What goes wrong is part of the result, and no error.
"""

from __future__ import annotations

import re
import secrets
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import closing, suppress
from typing import Any, NamedTuple, TypedDict

from ..._core import clock, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._kube.api import ApiClient, object_path
from ..._network.cni import policy_manifest
from ..job import sample
from . import pods, probe, targets
from .model import pod_condition
from .pods import CLIENT, LABEL, NAME, Pod

Item = Mapping[str, Any]
PREFIX = f"{pods.NAMESPACE}-"
# The label of such namespaces, with the Unix time after which any run deletes them.
EXPIRES = "kubeops.io/expires"
LIFETIME_SECONDS = 600
# If every probe of a node times out, with Ansible's five forks.
SECONDS_PER_NODE = 3
# The kubelet retries a failed sandbox or container within this time.
ERROR_SECONDS = 15
ROLLOUT_SECONDS = 10
# Reasons of events: pkg/kubelet/events/event.go, pkg/controller/controller_utils.go and pkg/scheduler.
PULLING, PULLED, FORBIDDEN, UNSCHEDULABLE = "Pulling", "Pulled", "FailedCreate", "FailedScheduling"
IS_PULLING = "the image is still being pulled"
_IMAGE = re.compile(r"[Ff]ailed to pull image|ErrImage|ImagePullBackOff|InvalidImageName")


class WithoutPods(TypedDict):
    """By node, why it lacks a test pod. failed: a user's pod would not start either. untested: other reasons."""

    failed: dict[str, str]
    untested: dict[str, str]


class Started(TypedDict):
    """pods, clients: those that are ready. In a dual-stack cluster, pods has an entry for each address."""

    namespace: str
    pods: list[Pod]
    clients: list[Pod]
    services: list[str]
    targets: targets.Targets
    without_pods: WithoutPods


class Limits(NamedTuple):
    """Seconds for pods that show no error: in all, and without progress of any pod. stall is 0 for no such limit."""

    timeout: float
    stall: float = 0


def start(
    api: ApiClient, runner: Runner, image: str, names: Collection[str], limits: Limits, namespace: str = ""
) -> Started:
    """Start both pods on those of the nodes that are Ready. namespace: of an earlier call, to use its pods again."""
    _remove_expired(api)
    known = {name: node for name, node in probe.nodes(api).items() if node.testable}
    wanted = sorted(name for name in names if name in known and known[name].ready.ready)
    untested = {name: "the node is not Ready" for name in names if name in known and not known[name].ready.ready}
    found: Started = {
        "namespace": namespace or PREFIX + secrets.token_hex(4),
        "pods": [],
        "clients": [],
        "services": [],
        "targets": targets.read(api),
        "without_pods": {"failed": {}, "untested": untested},
    }
    if not wanted:
        return found
    lifetime = max(LIFETIME_SECONDS, SECONDS_PER_NODE * len(wanted))
    try:
        if namespace:
            found["services"] = pods.addresses(api.get(object_path("services", NAME, namespace)) or {})
        else:
            _remove_later(runner, found["namespace"], lifetime)
            only = [] if len(wanted) == len(known) else wanted
            found["services"] = _create(api, found["namespace"], image, only, lifetime)
        if is_open := _may_be_isolated(api):
            pods.allow_traffic(api, found["namespace"])
        with closing(api.kept()) as kept:
            _wait(kept, found, wanted, Limits(limits.timeout + pods.creation_seconds(len(wanted)), limits.stall))
        if not is_open and _may_be_isolated(api):  # a policy engine has just added the cluster's first policy
            pods.allow_traffic(api, found["namespace"])
        found["targets"] = targets.read(api, ROLLOUT_SECONDS)
    except KubeopsError as error:
        untested.update(dict.fromkeys(wanted, sample.short(f"the test pods cannot be created: {error.seen}")))
    return found


def _may_be_isolated(api: ApiClient) -> bool:
    """Whether the test pods need a policy. The first one makes our controller write rules for every new pod."""
    listed = api.get(f"{object_path('networkpolicies', '', group=pods.NETWORKING)}?limit=1") or {}
    ours = object_path("daemonsets", policy_manifest.NAME, policy_manifest.NAMESPACE, "apps/v1")
    return bool(listed.get("items")) or api.get(ours) is None


def _create(api: ApiClient, namespace: str, image: str, only: Sequence[str], lifetime: int) -> list[str]:
    labels = {**pods.MANAGED, EXPIRES: str(int(clock.now().timestamp()) + lifetime)}
    pods.deploy(api, {"name": namespace, "labels": labels}, image, only, (NAME, CLIENT))
    return pods.expose(api, namespace, "Local", "PreferDualStack")


def _wait(api: ApiClient, found: Started, wanted: Sequence[str], limits: Limits) -> None:
    began, namespace = clock.monotonic(), found["namespace"]
    progress: dict[int, float] = {}
    pulls: dict[int, float] = {0: began}
    verdicts: dict[str, Verdict] = {}

    def stalled() -> bool:
        """progress, pulls: when each number of passed stages, and of finished pulls, was first seen."""
        return clock.monotonic() - max(progress[max(progress)], pulls[max(pulls)]) > limits.stall

    def settled() -> bool:
        listed = api.items(object_path("pods", "", namespace))
        progress.setdefault(sum(map(_stages_passed, listed)), clock.monotonic())
        ready = [pod for pod in listed if pod_condition(pod).ready]
        found["pods"] = [
            {**pods.summary(pod), "address": address["ip"]}
            for pod in ready
            if pod["metadata"]["labels"][LABEL] == NAME
            for address in pod["status"]["podIPs"]
        ]
        found["clients"] = [pods.summary(pod) for pod in ready if pod["metadata"]["labels"][LABEL] == CLIENT]
        complete = {pod["node"] for pod in found["pods"]} & {pod["node"] for pod in found["clients"]}
        waiting = [name for name in wanted if name not in complete]
        verdicts.clear()
        # An error may pass, such as a ServiceAccount that does not exist yet.
        long_enough = clock.monotonic() - began > ERROR_SECONDS
        if not waiting or not (long_enough or (limits.stall and stalled())):
            return not waiting
        events = api.items(object_path("events", "", namespace))
        pulls.setdefault(sum(map(_has_pulled, events)), clock.monotonic())
        verdicts.update(judge(waiting, listed, events))
        gives_up = bool(limits.stall) and stalled()
        return all(seen["error"] or (gives_up and seen["reason"] != IS_PULLING) for seen in verdicts.values())

    clock.until(settled, limits.timeout, pods.POLL_SECONDS * (1 + len(wanted) // 100))
    for name, verdict in verdicts.items():
        if limits.stall and not (verdict["error"] or verdict["reason"] == IS_PULLING or stalled()):
            found["without_pods"]["untested"][name] = f"the pods were still starting after {limits.timeout:.0f} s"
        else:
            found["without_pods"]["failed" if verdict["fault"] else "untested"][name] = sample.short(verdict["reason"])


def _stages_passed(pod: Item) -> int:
    """A pod is created, scheduled, accepted by its kubelet, given an address, and ready. A restart is no progress."""
    status = pod["status"]
    stages = (pod["spec"].get("nodeName"), status.get("startTime"), status.get("podIP"), pod_condition(pod).ready)
    return 1 + sum(map(bool, stages))


def _has_pulled(event: Item) -> bool:
    """An image that is already present has the same reason."""
    return bool(event.get("reason") == PULLED and event["message"].startswith("Successfully"))


class Verdict(TypedDict):
    """Why a node lacks a test pod. fault: a user's pod would not start either. error: one was reported."""

    reason: str
    fault: bool
    error: bool


def judge(nodes: Iterable[str], listed: Iterable[Item], events: Sequence[Item]) -> dict[str, Verdict]:
    """Tell the faults of a cluster from its policies, its limits and a missing image (pure)."""
    unready = {_node_of(pod): pod for pod in listed if not pod_condition(pod).ready}
    by_pod: dict[str, list[Item]] = {}
    for event in events:
        by_pod.setdefault(event["involvedObject"]["name"], []).append(event)
    forbidden = [event["message"] for event in events if event.get("reason") == FORBIDDEN]
    can_pull = any(map(_has_pulled, events))
    verdicts: dict[str, Verdict] = {}
    for name in nodes:
        if pod := unready.get(name):
            verdicts[name] = _verdict(pod, by_pod.get(pod["metadata"]["name"], ()), can_pull)
        elif forbidden:
            verdicts[name] = {"reason": f"the test pods are forbidden: {forbidden[-1]}", "fault": False, "error": True}
        else:
            verdicts[name] = {"reason": "the controller manager has created no pod", "fault": True, "error": False}
    return verdicts


def _verdict(pod: Item, events: Sequence[Item], can_pull: bool) -> Verdict:
    """can_pull: another node has just pulled the image."""
    reasons = {event.get("reason") for event in events}
    warnings = [event["message"] for event in events if event.get("type") == "Warning"]
    if not pod["spec"].get("nodeName"):
        if UNSCHEDULABLE in reasons:
            return {"reason": f"the node takes no test pod: {warnings[-1]}", "fault": False, "error": True}
        return {"reason": "the scheduler has not looked at the pod", "fault": True, "error": False}
    own = [event["message"] for event in events if event.get("reason") == "Failed"]
    if pulls := list(filter(_IMAGE.search, own)):
        return {"reason": f"the image is not available: {max(pulls, key=len)}", "fault": can_pull, "error": True}
    if "startTime" not in pod["status"] and reasons <= {"Scheduled"}:
        return {"reason": "the kubelet has not accepted the pod", "fault": True, "error": False}
    if PULLING in reasons and PULLED not in reasons:
        return {"reason": IS_PULLING, "fault": False, "error": False}
    if warnings:
        # A busy node fails the first readiness probes.
        return {"reason": warnings[-1], "fault": True, "error": not warnings[-1].startswith("Readiness probe")}
    return {"reason": f"the pod is not ready: {pod_condition(pod).reason}", "fault": True, "error": False}


def _node_of(pod: Item) -> str:
    """The DaemonSet controller names the node in an affinity (ReplaceDaemonSetPodNodeNameNodeAffinity)."""
    terms = pod["spec"].get("affinity", {}).get("nodeAffinity", {}).get(pods.REQUIRED, {}).get("nodeSelectorTerms", ())
    named = (field["values"][0] for term in terms for field in term.get("matchFields", ()))
    return str(pod["spec"].get("nodeName") or next(named, ""))


def _remove_later(runner: Runner, namespace: str, seconds: int) -> None:
    """A transient timer on this node removes what a killed run leaves behind."""
    timer = [f"--unit={namespace}", "--collect", "--quiet", f"--on-active={seconds}"]
    delete = ["delete", "namespace", namespace, "--ignore-not-found", "--wait=false"]
    with suppress(KubeopsError):  # the next run removes it too
        runner.run(["systemd-run", *timer, "kubectl", f"--kubeconfig={paths.ADMIN_CONF}", *delete], timeout=10)


def _remove_expired(api: ApiClient) -> None:
    for item in api.items(f"{object_path('namespaces', '')}?labelSelector={EXPIRES}"):
        name, expires = item["metadata"]["name"], item["metadata"]["labels"][EXPIRES]
        if name.startswith(PREFIX) and expires.isdigit() and int(expires) < clock.now().timestamp():
            with suppress(KubeopsError):  # an admission policy may forbid deletions, and the test must still run
                api.delete(object_path("namespaces", name))


def remove(api: ApiClient, runner: Runner, namespace: str) -> None:
    """The namespace controller begins only after five seconds, and not at all while an aggregated API is down."""
    if not namespace.startswith(PREFIX):
        raise KubeopsError(f"{namespace} is not a namespace of test pods", fix=f"its name must begin with {PREFIX}")
    api.delete(object_path("services", NAME, namespace))
    for role in (NAME, CLIENT):
        api.delete(object_path("daemonsets", role, namespace, "apps/v1"))
    api.delete(object_path("namespaces", namespace))
    runner.run(["systemctl", "stop", f"{namespace}.timer"], check=False, timeout=10)
