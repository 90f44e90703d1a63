# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops this node's pods through the container runtime, while the kubelet is stopped. No API object changes.

The steps for a container are those of https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#pod-termination
"""

from __future__ import annotations

import json
import math
import time
from collections.abc import Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path
from typing import Any

from ..._core import clock, files, http, mount_table, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._host.runtime import cri
from ..._kube.kubelet_api import as_kubelet
from ..._kubeadm import probe
from ..reset import mounts
from . import order
from .order import Pod

# The pods before the last stop. A repeated stop may have no API, and the start compares with them.
RECORD = f"{paths.STATE}/stopped-pods.json"
# Even after a hook that has used up the grace period.
MINIMUM_GRACE_SECONDS = 2
# A hook may wait for other replicas, which stop too. That of RabbitMQ's cluster operator would do so for a week
# (its internal/resource/statefulset.go).
HOOK_SECONDS = 300
STORAGE_SECONDS = 120.0


@dataclass(frozen=True)
class Running:
    """A pod with its running containers."""

    pod: Pod
    sandbox: cri.Sandbox
    containers: Sequence[cri.Container]

    def stage(self, drivers: Collection[str], storage: Collection[str]) -> str:
        """See order.stage."""
        if self.sandbox.source == "file" and self.pod.namespace == order.SYSTEM:
            return order.STATIC.get(self.sandbox.labels.get("component", ""), order.CONTROL_PLANE)
        return order.stage(self.pod, drivers, storage)


def from_api() -> list[dict[str, Any]]:
    """This node's unfinished pods, read with the kubelet's credentials."""
    selector = f"spec.nodeName%3D{probe.own_node_name()},status.phase!%3DSucceeded,status.phase!%3DFailed"
    with as_kubelet() as client:
        return client.items(f"/api/v1/pods?fieldSelector={selector}")


def record(pods: Sequence[Pod]) -> None:
    """Save the pods. Their hooks may contain secrets."""
    Path(paths.STATE).mkdir(parents=True, exist_ok=True)
    files.write_atomic(RECORD, json.dumps([asdict(pod) for pod in pods]), mode=0o600)


def recorded() -> list[Pod]:
    """The saved pods. A damaged file must not prevent a start."""
    try:
        return [Pod(**fields) for fields in json.loads(files.read_text(RECORD) or "[]")]
    except (TypeError, ValueError):
        return []


def running(runtime: cri.Client) -> list[Running]:
    """The kubelet's pods that have a running container."""
    known = {(pod.namespace, pod.name): pod for pod in recorded()}
    ready_last = sorted(runtime.sandboxes(), key=lambda sandbox: sandbox.ready)
    sandboxes = {(sandbox.namespace, sandbox.name): sandbox for sandbox in ready_last if sandbox.uid}
    containers: dict[tuple[str, str], list[cri.Container]] = {}
    for container in runtime.containers():
        if container.running and (container.namespace, container.pod) in sandboxes:
            containers.setdefault((container.namespace, container.pod), []).append(container)
    return [Running(known.get(key) or Pod(*key), sandboxes[key], found) for key, found in containers.items()]


def stop(runtime: cri.Client, pods: Sequence[Running], longest: int) -> list[str]:
    """Stop the pods at the same time, and return warnings. longest: a limit for grace periods, unless negative."""
    with ThreadPoolExecutor(len(pods) or 1) as pool:
        return [text for found in pool.map(partial(_stop_pod, runtime, longest), pods) for text in found]


def _stop_pod(runtime: cri.Client, longest: int, found: Running) -> list[str]:
    pod = found.pod
    grace = pod.grace if longest < 0 or found.sandbox.source == "file" else min(pod.grace, longest)
    stop_one = partial(_stop_container, runtime, pod, clock.monotonic() + grace)
    main = [container for container in found.containers if container.name not in pod.sidecars]
    with ThreadPoolExecutor(len(found.containers)) as pool:
        results = list(pool.map(stop_one, main))
    for sidecar in reversed(pod.sidecars):
        results += [stop_one(container) for container in found.containers if container.name == sidecar]
    return [text for warnings in results for text in warnings]


def _stop_container(runtime: cri.Client, pod: Pod, deadline: float, container: cri.Container) -> list[str]:
    def left() -> int:
        return max(math.ceil(deadline - clock.monotonic()), MINIMUM_GRACE_SECONDS)

    warnings = []
    try:
        _run_hook(runtime, container, pod.hooks.get(container.name, {}), min(left(), HOOK_SECONDS))
    except (KubeopsError, ValueError):  # the error may quote secrets of the hook
        warnings.append(f"The preStop hook of container {container.name} in pod {pod} did not finish.")
    began, grace = clock.monotonic(), left()
    runtime.stop_container(container.id, grace)
    if clock.monotonic() - began >= grace:
        warnings.append(f"Container {container.name} in pod {pod} was killed at the end of its grace period.")
    return warnings


def _run_hook(runtime: cri.Client, container: cri.Container, hook: Mapping[str, Any], seconds: int) -> None:
    if "exec" in hook:
        runtime.stderr_of(container.id, hook["exec"]["command"], seconds)
    elif "sleep" in hook:
        time.sleep(min(hook["sleep"]["seconds"], seconds))
    elif "url" in hook:
        http.request(hook["url"], headers=hook["headers"], timeout=seconds, insecure=True)


def unused_volumes(runtime: cri.Client) -> list[str]:
    """Mount points of the stopped pods' volumes. The kubelet mounts them again before it starts a pod."""
    mounted = mounts.points(mount_table.read())
    return order.volumes_to_unmount(mounted, {pod.sandbox.uid for pod in running(runtime)})


def unmount(runner: Runner, path: str) -> list[str]:
    """Unmount without force, and return a warning if the volume stays."""
    return [] if _finishes(runner, "umount", path) else [f"{path} is still mounted, which can delay the shutdown."]


def sync(runner: Runner) -> bool:
    """Write cached data to disk, and return whether that has finished."""
    return _finishes(runner, "sync")


def _finishes(runner: Runner, *argv: str) -> bool:
    """A process that waits for lost storage cannot be killed. So a shell waits for it, and it gets no pipe."""
    try:
        runner.run(["sh", "-c", '"$@" >/dev/null 2>&1 & wait $!', "sh", *argv], timeout=STORAGE_SECONDS)
    except KubeopsError:
        return False
    return True
