# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans and applies the version changes that kubeadm upgrade cannot make: trial, rollback, etcd's patch and pin."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from .._core.errors import KubeopsError
from .._core.plan import Plan, Step, named_diff
from .._core.runner import Runner
from .._host import static_pods
from .._kube import static_pod, upgrade_trial
from .._kube.api import admin, object_path
from .._version.model import component_version
from . import cluster_configuration, component, containers, local_health, stored_configuration
from .local_health import API_SERVER, ETCD

MANIFEST, CONFIG_MAP = "manifest", "config_map"
KUBEADM_CONFIG = object_path("configmaps", "kubeadm-config", "kube-system")


def observe() -> dict[str, Any]:
    """The versions in this node's manifests and in the cluster's ClusterConfiguration."""
    texts = {name: static_pods.active_text(name) for name in static_pod.KUBERNETES}
    ready = bool(texts[API_SERVER]) and local_health.healthy(API_SERVER)
    return {
        "components": {name: upgrade_trial.versions(text) for name, text in texts.items() if text},
        "api_ready": ready,
        "configured": _configured() if ready else "",
    }


def plan_trial(target: str) -> Plan:
    """The API server comes first, because its clients must not be newer."""
    return _plan(static_pod.KUBERNETES, lambda name, text: upgrade_trial.started(text, name, target))


def plan_rollback() -> Plan:
    """The API server comes last, unless it is down: its clients do not start without it."""
    names = reversed(static_pod.KUBERNETES) if local_health.healthy(API_SERVER) else static_pod.KUBERNETES
    return _plan(names, lambda _name, text: upgrade_trial.rolled_back(text))


def plan_etcd_patch(tag: str) -> Plan:
    """Only an older patch release of the same minor version is replaced."""

    def patched(_name: str, text: str) -> str:
        running, wanted = component_version(static_pod.parse(text).version), component_version(tag)
        return upgrade_trial.with_tag(text, tag) if running.line == wanted.line and running < wanted else text

    return _plan([ETCD], patched)


def plan_unpin() -> Plan:
    """Remove etcd's image tag from the ClusterConfiguration. This restarts nothing."""
    with admin() as api:
        old = stored_configuration.read(api)
    new = cluster_configuration.with_etcd_tag(old, "")
    if new == old:
        return Plan()
    step = Step(CONFIG_MAP, "ConfigMap kubeadm-config", "remove etcd.local.imageTag", {"text": new})
    return Plan(steps=(step,), diffs=(named_diff(step.target, old, new),))


def act(runner: Runner, planned: Plan, *, roll_back: bool) -> None:
    """Carry out the steps. roll_back: restore a manifest if its component does not become healthy."""
    for step in planned.steps:
        if step.action == MANIFEST:
            containers.require_image(static_pod.parse(step.data["text"]).image)
    for step in planned.steps:
        if step.action == MANIFEST:
            pod = component.StaticPod(runner, step.data["name"])
            pod.replace({step.target: step.data["text"]}, roll_back=roll_back)
        else:
            with admin() as api:
                api.patch(KUBEADM_CONFIG, {"data": {"ClusterConfiguration": step.data["text"]}})


def _plan(names: Iterable[str], change: Callable[[str, str], str]) -> Plan:
    steps, diffs = [], []
    for name in names:
        path, old = str(static_pods.manifest(name)), static_pods.active_text(name)
        new = change(name, old) if old else old
        if new != old:
            reason = f"{name} {static_pod.parse(old).version} -> {static_pod.parse(new).version}"
            steps.append(Step(MANIFEST, path, reason, {"name": name, "text": new}))
            diffs.append(named_diff(path, old, new))
    return Plan(steps=tuple(steps), diffs=tuple(diffs))


def _configured() -> str:
    try:
        with admin() as api:
            return cluster_configuration.version(stored_configuration.read(api))
    except KubeopsError:
        return ""  # a rollback must work without the API
