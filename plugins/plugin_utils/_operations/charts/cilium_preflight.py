# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cilium's pre-flight check, which Documentation/operations/upgrade.rst requires before an upgrade.

It is a second release of the new chart. Its DaemonSet pulls the images on every node, and its Deployment validates
Cilium's network policies.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Any

from ansible.utils.display import Display

from ....module_utils._core import clock
from ....module_utils._core.errors import KubeopsError, LastingError, Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.mappings import leaves, merge, nested
from ....module_utils._core.plan import Step
from ....module_utils._kube import api_object, workload
from ....module_utils._kube.api import object_path
from ..._run import api_session
from ..._run.api_session import Session
from ..._run.control_plane import ControlPlanes
from . import deploy, helm
from .chart import Chart
from .cilium_values import COMPATIBILITY, VARIABLE
from .release import Package

RELEASE = "kubeops-cilium-preflight"
# The chart's templates/cilium-preflight.
WORKLOAD, VALIDATOR = "cilium-pre-flight-check", "cnp-validator"
# The check needs these of the agent's values. With all of them, the chart would render objects of the main release.
SHARED = re.compile(rf"k8sService.+|imagePullSecrets|l7Proxy|{COMPATIBILITY}|envoy\.enabled")
INHERITED = re.compile(r"(envoy\.)?image\..+")
# validateNPResources in Cilium's cilium-dbg/cmd/preflight_k8s_valid_cnp.go.
INVALID = re.compile(
    r'msg="Unexpected validation error".*? error="(?P<error>.*)" type=(?P<kind>\w+) name=(?P<name>\S+)'
)
# All nodes pull at the same time.
SECONDS, POLL_SECONDS = 600, 2.0
RESTARTS = 2
SHOWN, SHOWN_LINES, SHOWN_CHARACTERS = 10, 5, 300


def step(package: Package) -> Step:
    """The check as a step of a plan."""
    return Step(
        "run", f"the pre-flight check of Cilium {package.version}", "it pulls the images and validates policies"
    )


def values(main: Mapping[str, Any], lost_nodes: Iterable[str]) -> dict[str, Any]:
    """The check's values. Its pods tolerate every taint, so they must avoid the nodes that are down (pure)."""
    flat = leaves(main)
    shared = nested({path: value for path, value in flat.items() if SHARED.fullmatch(".".join(path))})
    own = nested({path: value for path, value in flat.items() if INHERITED.fullmatch(".".join(path))})
    if others := [{"key": "metadata.name", "operator": "NotIn", "values": [node]} for node in lost_nodes]:
        required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [{"matchFields": others}]}}
        own["affinity"] = {"nodeAffinity": required}
    preflight = {**merge(own, main.get("preflight") or {}), "enabled": True}
    return {**shared, "preflight": preflight, "agent": False, "operator": {"enabled": False}}


def release_of(main: Chart) -> Chart:
    """The check's release, without values."""
    return replace(main, name=RELEASE, values={})


def run(planes: ControlPlanes, main: Chart, package: Package) -> None:
    """Raises KubeopsError if the check fails. Its release is removed in any case."""
    with api_session.opened(planes, 3 * helm.longest(SECONDS)) as session:
        nodes = session.items(object_path("nodes", ""), ("status.conditions",))
        lost = [node["metadata"]["name"] for node in nodes if api_object.is_lost(node)]
        chart = replace(release_of(main), values=values(main.values, lost))
        options = deploy.Options(SECONDS, wait=False)
        try:
            deploy.Deployment(session, chart, options).ensure(package)
            _wait(session, chart.namespace, package.version)
        except KubeopsError:
            with suppress(KubeopsError):  # it must not hide the check's error; the next run removes the release
                deploy.Deployment(session, chart, options).ensure(None)
            raise
        deploy.Deployment(session, chart, options).ensure(None)
    Display().display(f"The pre-flight check of Cilium {package.version} has passed")


def _wait(session: Session, namespace: str, version: str) -> None:
    def unready() -> list[dict[str, Any]]:
        for pod in _pods(session, namespace, f"{WORKLOAD}-deployment"):
            _judge_validator(session, pod, version)
        paths = (
            object_path(resource, WORKLOAD, namespace, workload.APPS) for resource in ("daemonsets", "deployments")
        )
        return [item for item in map(session.request, paths) if item and workload.pending(item)]

    if left := clock.watch(unready, lambda items: not items, SECONDS, POLL_SECONDS):
        label = left[0]["spec"]["selector"]["matchLabels"]["k8s-app"]
        raise KubeopsError(
            f"The pre-flight check of Cilium {version} did not finish in {SECONDS} seconds, so Cilium was not changed",
            workload.stall_cause(left[0], _pods(session, namespace, label)).reason,
            "check that every node can pull the new images and reach the API server, then run again",
        )


def _pods(session: Session, namespace: str, label: str) -> list[dict[str, Any]]:
    return session.items(f"{object_path('pods', '', namespace)}?labelSelector=k8s-app%3D{label}")


def _judge_validator(session: Session, pod: Mapping[str, Any], version: str) -> None:
    """Other reasons than an invalid policy, such as a busy API server, may pass with the container's restart."""
    restarts = sum(status.get("restartCount", 0) for status in api_object.container_statuses(pod))
    if api_object.is_ready(pod) or not restarts:
        return
    path = object_path("pods", pod["metadata"]["name"], pod["metadata"]["namespace"])
    log = session.text(f"{path}/log?container={VALIDATOR}&previous=true")
    if invalid := invalid_policies(log):
        raise Refusal(
            f"Cilium {version} rejects some network policies, so Cilium was not changed",
            some(invalid, SHOWN),
            f"correct these policies and run again, or restore the previous version in {VARIABLE}",
            rule="network.cilium_policies",
        )
    if restarts > RESTARTS:
        raise LastingError(
            f"The policy validator of Cilium {version} is crash looping, so Cilium was not changed",
            f"its log ends with: {' '.join(log.splitlines()[-SHOWN_LINES:])}",
            "correct the cause, and run again",
        )


def invalid_policies(log: str) -> list[str]:
    """Each policy that the validator rejects, with its reason (pure)."""
    entries = INVALID.finditer(log.replace('\\"', '"'))
    return [f"{entry['kind']} {entry['name']} ({entry['error'][:SHOWN_CHARACTERS]})" for entry in entries]
