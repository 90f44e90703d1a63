# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubelet on Windows: its service, and the patch of the cluster's KubeletConfiguration (pure).

The service does not read kubeadm-flags.env, so the flags that kubeadm writes there are in its command line.
https://github.com/kubernetes-sigs/image-builder/blob/main/images/capi/ansible/windows/roles/kubernetes/tasks/sc.yml
"""

from __future__ import annotations

import json
import subprocess
from collections.abc import Mapping
from typing import Any

from ...module_utils._core.mappings import merge
from ...module_utils._network.cni.windows_manifest import MANAGED, TAINT
from . import layout
from .model import Service, Worker

# https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/component-base/logs/kube-log-runner/README.md
LOG_FLAGS = {"log-file-size": "10Mi", "log-file-age": "168h", "flush-interval": "5s"}
# The kubelet exits on Windows if the first two are set (pkg/kubelet/apis/config/validation/validation_windows.go).
# The third would name a socket of the Linux nodes.
LINUX_ONLY = ("singleProcessOOMKill", "userNamespaces", "imageServiceEndpoint")
# Graceful node shutdown. The kubelet exits if periods by priority are combined with the other two, if the period for
# critical pods exceeds the total, or if a period is set without the feature gate (validation.go in the same package).
# So a node gets all of these settings from one source: windows_worker_kubelet_config, or else SHUTDOWN.
SHUTDOWN_FIELDS = ("shutdownGracePeriod", "shutdownGracePeriodCriticalPods", "shutdownGracePeriodByPodPriority")
SHUTDOWN_GATES = ("GracefulNodeShutdown", "GracefulNodeShutdownBasedOnPodPriority")
SHUTDOWN = {"shutdownGracePeriod": "60s", "shutdownGracePeriodCriticalPods": "20s"}


def service(worker: Worker) -> Service:
    """The kubelet, started by kube-log-runner, which writes and rotates its log."""
    runner = {"log-file": layout.slashes(layout.KUBELET_LOG), **LOG_FLAGS}
    command = [
        layout.LOG_RUNNER,
        *_flags(runner),
        layout.KUBELET_BINARY,
        "--windows-service",
        *_flags(_kubelet_flags(worker)),
    ]
    return Service("kubelet", "kubelet", subprocess.list2cmdline(command), ("containerd",))


def is_own_command(command: str) -> bool:
    """Whether service() of any release wrote it. image-builder uses the same kube-log-runner, without rotation."""
    marks = (MANAGED, *_flags(LOG_FLAGS))
    return layout.LOG_RUNNER.lower() in command.lower() and any(mark in command for mark in marks)


def without_label(command: str) -> str:
    """The command line without the label MANAGED. It applies only at registration, so it is not worth a restart."""
    return command.replace(f"={MANAGED}=true,", "=").replace(f" --node-labels={MANAGED}=true", "")


def _kubelet_flags(worker: Worker) -> dict[str, Any]:
    labels = (f"{MANAGED}=true", worker.kubelet_flags.get("node-labels"))
    return {
        "config": layout.slashes(f"{layout.KUBELET}\\config.yaml"),
        "bootstrap-kubeconfig": layout.slashes(layout.BOOTSTRAP_CONF),
        "kubeconfig": layout.slashes(layout.KUBELET_CONF),
        "cert-dir": layout.slashes(layout.KUBELET_KEYS),
        "cgroups-per-qos": "false",
        "enforce-node-allocatable": "",
        "hostname-override": worker.name,
        "node-ip": worker.address,
        # Other taints are set through the API, because they can change after registration.
        "register-with-taints": f"{TAINT['key']}={TAINT['value']}:{TAINT['effect']}",
        **worker.kubelet_flags,
        # A Node that registers again gets its pod network without a playbook run.
        "node-labels": ",".join(str(label) for label in labels if label),
    }


def _flags(values: Mapping[str, Any]) -> list[str]:
    return [f"--{name}={value}" for name, value in values.items()]


def patch(worker: Worker) -> str:
    """The JSON merge patch that kubeadm applies to the cluster's KubeletConfiguration. null removes a field."""
    removed = {**dict.fromkeys((*LINUX_ONLY, *SHUTDOWN_FIELDS)), "featureGates": dict.fromkeys(SHUTDOWN_GATES)}
    fields = merge({**removed, **_shutdown_defaults(worker.kubelet_config)}, worker.kubelet_config)
    return json.dumps(fields, indent=2, sort_keys=True) + "\n"


def _shutdown_defaults(config: Mapping[str, Any]) -> Mapping[str, str]:
    disabled = (config.get("featureGates") or {}).get("GracefulNodeShutdown") is False
    if disabled or config.get("shutdownGracePeriodByPodPriority"):
        return {}
    return {} if "shutdownGracePeriod" in config else SHUTDOWN
