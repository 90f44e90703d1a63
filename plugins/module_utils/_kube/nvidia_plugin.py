# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""NVIDIA's device plugin: its DaemonSet, and which such plugins a cluster has (pure).

Its settings are in cmd/nvidia-device-plugin/main.go of NVIDIA/k8s-device-plugin.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any

from .._version.pins import pin

NAME, NAMESPACE = "kubeops-nvidia-device-plugin", "kube-system"
IMAGE = pin("nvidia-device-plugin").image
RESOURCE = "nvidia.com/gpu"
# The GPU Operator runs its own plugin on the nodes where this label is true.
OPERATOR_LABEL = "nvidia.com/gpu.deploy.device-plugin"
SOCKETS = "/var/lib/kubelet/device-plugins"
_IMAGE = re.compile(r"(nvidia.*/k8s-device-plugin|nvidia[-\w]*device-plugin)[:@]")
_PROGRAM = re.compile(r"nvidia[-\w]*device-plugin")
# These make NVIDIA's container runtime give a container the GPUs.
_VARIABLES = ("NVIDIA_VISIBLE_DEVICES", "NVIDIA_MIG_MONITOR_DEVICES")


def daemon_set(runtime_class: str, node_labels: Mapping[str, str], image: str = IMAGE) -> dict[str, Any]:
    """The DaemonSet. Its controller ignores a RuntimeClass's node selector, so the labels are repeated.

    The runtime gives the plugin the driver and all GPUs. The plugin exits if it cannot use them, and so tries again.
    """
    labels = {"app.kubernetes.io/name": NAME}
    settings = {"NVIDIA_VISIBLE_DEVICES": "all", "FAIL_ON_INIT_ERROR": "true"}
    not_operator = {"matchExpressions": [{"key": OPERATOR_LABEL, "operator": "NotIn", "values": ["true"]}]}
    container = {
        "name": "plugin",
        "image": image,
        "env": [{"name": name, "value": value} for name, value in settings.items()],
        "resources": {"requests": {"cpu": "10m", "memory": "64Mi"}},
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
        "volumeMounts": [{"name": "sockets", "mountPath": SOCKETS}],
    }
    pod = {
        "runtimeClassName": runtime_class,
        "nodeSelector": dict(node_labels),
        "affinity": {
            "nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [not_operator]}}
        },
        "tolerations": [{"operator": "Exists"}],
        "priorityClassName": "system-node-critical",
        "automountServiceAccountToken": False,
        "containers": [container],
        "volumes": [{"name": "sockets", "hostPath": {"path": SOCKETS, "type": "Directory"}}],
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": NAME, "namespace": NAMESPACE, "labels": labels},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}},
    }


def installed(daemon_sets: Iterable[Mapping[str, Any]]) -> list[str]:
    """NAMESPACE/NAME of each DaemonSet that runs the plugin, except the GPU Operator's."""
    return [
        f"{item['metadata']['namespace']}/{item['metadata']['name']}"
        for item in daemon_sets
        if _runs_plugin(item.get("spec", {}).get("template", {}).get("spec", {}))
    ]


def _runs_plugin(pod: Mapping[str, Any]) -> bool:
    """The image also has other programs, such as gpu-feature-discovery. Only the plugin needs the kubelet's sockets."""
    paths = [(volume.get("hostPath") or {}).get("path", "").rstrip("/") for volume in pod.get("volumes") or ()]
    return (
        (pod.get("runtimeClassName", "").startswith("nvidia") or any(map(_is_for_gpus, pod.get("containers") or ())))
        and any(path.endswith("/device-plugins") for path in paths)
        and OPERATOR_LABEL not in (pod.get("nodeSelector") or {})
    )


def _is_for_gpus(container: Mapping[str, Any]) -> bool:
    """Forks and mirrors have other images. NVIDIA also publishes plugins for network cards, which do not count."""
    words = [container.get("name", ""), *(container.get("command") or ()), *(container.get("args") or ())]
    variables = [entry for entry in container.get("env") or () if entry.get("value") not in ("void", "none")]
    return (
        bool(_IMAGE.search(container.get("image", "")))
        or any(map(_PROGRAM.search, words))
        or any(entry["name"] in _VARIABLES for entry in variables)
    )


def offering(nodes: Iterable[Mapping[str, Any]]) -> list[str]:
    """The names of the Nodes with allocatable GPUs."""
    allocatable = {node["metadata"]["name"]: node.get("status", {}).get("allocatable") or {} for node in nodes}
    return [name for name, resources in allocatable.items() if resources.get(RESOURCE, "0") != "0"]
