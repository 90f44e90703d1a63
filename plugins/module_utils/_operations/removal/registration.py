# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's state in the API: its Node object, attached volumes, and its names in kubeadm's configuration."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core import clock
from ..._core.plan import Plan, Step
from ..._kube import api_object
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..._kubeadm import kubelet_names
from . import stored_names

DELETE, CORRECT = "delete", "correct"
ATTACHMENTS = object_path("volumeattachments", "", group="storage.k8s.io/v1")
CONFIG = object_path("configmaps", "kubeadm-config", "kube-system")
CONFIG_KEY = "ClusterConfiguration"
POLL_SECONDS = 2.0


@dataclass(frozen=True)
class Registration:
    """exists: whether there is a Node. ready: whether its kubelet works. volumes: those attached to it.

    config: kubeadm's ClusterConfiguration; empty where there is none.
    """

    exists: bool
    ready: bool = False
    volumes: tuple[str, ...] = ()
    config: str = ""


def observe(api: ApiClient, name: str) -> Registration:
    """Read the node's state from the API."""
    node = api.get(object_path("nodes", name))
    attachments = api.items(ATTACHMENTS)
    stored = (api.get(CONFIG) or {}).get("data", {})
    return Registration(
        exists=node is not None,
        ready=api_object.is_ready(node),
        volumes=tuple(volumes(attachments, name)),
        config=str(stored.get(CONFIG_KEY, "")),
    )


def volumes(attachments: Iterable[Mapping[str, Any]], node: str) -> list[str]:
    """The volumes attached to a node, each with its driver (pure)."""
    specs = [item["spec"] for item in attachments if item["spec"].get("nodeName") == node]
    return sorted(
        f"{spec.get('source', {}).get('persistentVolumeName') or 'a volume in a pod'} ({spec.get('attacher', '')})"
        for spec in specs
    )


def plan(seen: Registration, name: str, names: Sequence[str]) -> Plan:
    """What remains to be removed, with warnings about attached volumes (pure)."""
    steps = [Step(DELETE, f"Node {name}", "the node is being removed")] if seen.exists else []
    config = stored_names.without(seen.config, (name, *names))
    if config != seen.config:
        steps.append(Step(CORRECT, "kubeadm-config", f"it lists {name} in certificate SANs", {"text": config}))
    return Plan(
        steps=tuple(steps),
        before={"node": seen.exists, CONFIG_KEY: seen.config},
        after={"node": False, CONFIG_KEY: config},
        warnings=tuple(_warnings(seen, name)),
    )


def _warnings(seen: Registration, name: str) -> list[str]:
    """The controller waits six minutes before it force-detaches a volume that was not unmounted.

    https://github.com/kubernetes/kubernetes/blob/v1.36.0/pkg/controller/volume/attachdetach/reconciler/reconciler.go
    """
    if not seen.volumes or seen.ready:
        return []
    return [
        f"{name} is down, and these volumes are attached to it: {', '.join(seen.volumes)}. Pods that need them start "
        f"about seven minutes after its Node is deleted. Make sure that {name} is powered off, or two machines may "
        "write to the volumes"
    ]


def wait_for_volumes(api: ApiClient, name: str, timeout: float) -> Registration:
    """Wait until a node with a working kubelet has detached its volumes.

    Once the Node is deleted, nothing reports them as unmounted, and they would stay attached for minutes.
    """
    return clock.watch(
        lambda: observe(api, name), lambda seen: not (seen.ready and seen.volumes), timeout, POLL_SECONDS
    )


def carry_out(api: ApiClient, name: str, planned: Plan) -> None:
    """Do what was planned."""
    kubelet_names.forget(api, name)  # also if someone has deleted the Node before
    for step in planned.steps:
        if step.action == DELETE:
            api.delete(object_path("nodes", name))
        else:
            api.patch(CONFIG, {"data": {CONFIG_KEY: step.data["text"]}}, MERGE_PATCH)
