# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shortens the API's outage while the only control plane node replaces its API server or etcd.

Left alone, the kubelet and the API server wait for three things:

- A stopping API server waits for its watches until it is killed after 30 s, unless it has the shutdown flags of new
  clusters (RunWithContext in k8s.io/apiserver's pkg/server/genericapiserver.go).
- The kubelet finds the old pod still running, and tries the new one again after 10 to 15 s (allowPodStart in
  pkg/kubelet/pod_workers.go). mirror_pods.py ends that wait, but needs another API server.
- Before the new etcd starts, the kubelet deletes the old mirror pod. An API server without etcd takes 34 s to fail that
  request (tryReconcileMirrorPods in pkg/kubelet/kubelet.go).
"""

from __future__ import annotations

import ctypes
import os
import threading
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from .._core import clock, duration, files, paths
from .._core.errors import KubeopsError
from .._host import static_pods
from .._host.runtime import cri
from .._kube import static_pod
from .._kube.api import admin
from . import cluster_probe, containers, local_health, probe
from .local_health import API_SERVER, ETCD

POLL_SECONDS = 0.2
REQUEST_SECONDS = 5.0
# The kubelet's terminationGracePeriodSeconds of a static pod.
STOP_SECONDS = 30
# The API server of a new cluster closes its watches within 5 s, and then flushes its audit log.
DRAIN_SECONDS = 6
SHUTDOWN_DELAY = "shutdown-delay-duration"
AT_FDCWD, RENAME_EXCHANGE = -100, 2


def is_this_node() -> bool:
    """Whether the cluster has no other control plane node; False if the API does not respond."""
    try:
        with admin() as api:
            nodes = api.within(REQUEST_SECONDS).items(cluster_probe.CONTROL_PLANE_NODES)
    except KubeopsError:
        return False
    return [node["metadata"]["name"] for node in nodes] == [probe.own_node_name()]


def stop_seconds(manifest: str) -> int:
    """How long the API server with this manifest gets to stop. It still serves during its shutdown delay (pure)."""
    try:
        delay = duration.parse(static_pod.parse(manifest).argument(SHUTDOWN_DELAY, "0s"), SHUTDOWN_DELAY)
    except KubeopsError:
        return STOP_SECONDS  # Go has more formats, such as 1m30s
    return min(STOP_SECONDS, DRAIN_SECONDS + round(delay.total_seconds()))


def watching_etcd(restart: Callable[[], None]) -> AbstractContextManager[None]:
    """Call restart for every new etcd manifest of the block."""
    return _watching(ETCD, lambda _stop: restart())


def watching_api_server() -> AbstractContextManager[None]:
    """For every new API server manifest of the block, end the old pod and make the kubelet start the new one.

    The kubelet keeps running. Up to 1.34, its restart can mark ready pods as not ready (KEP-4781).
    """
    seconds = stop_seconds(static_pods.active_text(API_SERVER))

    def hasten(stop: threading.Event) -> None:
        old = {sandbox.uid for sandbox in _sandboxes()}
        _end_shutdown(seconds, stop)
        if _await_removal(old, stop) and not any(sandbox.ready for sandbox in _sandboxes()):
            _add_again()

    return _watching(API_SERVER, hasten)


@contextmanager
def _watching(name: str, react: Callable[[threading.Event], None]) -> Iterator[None]:
    """A rollback is a new manifest too. Errors of react are reported only if the block fails, as a possible cause."""
    first, errors = _revision(name), list[str]()

    def watch(stop: threading.Event) -> None:
        revision = first
        while revision := _next_revision(name, revision, stop):
            try:
                react(stop)
            except (KubeopsError, OSError) as error:  # noqa: PERF203 - once for each manifest
                errors.append(f"while {name} restarted: {error}")

    try:
        # No timeout: a reaction that has stopped the kubelet must get to start it again.
        with clock.meanwhile(watch, None):
            yield
    except KubeopsError as error:
        error.seen = "; ".join(filter(None, (error.seen, *errors)))
        raise


def _revision(name: str) -> str:
    """Identifies a manifest; empty if there is none.

    In a patch upgrade, kubeadm restarts etcd with a new file of the same text (upgradeComponent in
    cmd/kubeadm/app/phases/upgrade/staticpods.go). So the inode counts too.
    """
    try:
        return f"{static_pods.manifest(name).stat().st_ino} {static_pods.manifest(name).read_text(encoding='utf-8')}"
    except FileNotFoundError:
        return ""


def _next_revision(name: str, revision: str, stop: threading.Event) -> str:
    """Wait for another manifest; empty if the block ends first. kubeadm removes the old one a moment earlier."""
    while not stop.wait(POLL_SECONDS):
        if (found := _revision(name)) not in ("", revision):
            return found
    return ""


def _end_shutdown(seconds: float, stop: threading.Event) -> None:
    """Kill the old API server once it has been unready for these seconds. It is ready until the kubelet signals it."""
    old, ready_at = containers.running(API_SERVER), clock.monotonic()
    while old and not stop.wait(POLL_SECONDS) and containers.running(API_SERVER) == old:
        if local_health.healthy(API_SERVER):
            ready_at = clock.monotonic()
        elif clock.monotonic() - ready_at >= seconds:
            cri.local().stop_container(old)


def _await_removal(uids: set[str], stop: threading.Event) -> bool:
    """Whether the kubelet has finished with these pods (cleanupOrphanedPodDirs in pkg/kubelet/kubelet_volumes.go)."""

    def removed() -> bool:
        return not any(Path(paths.KUBELET, "pods", uid).exists() for uid in uids)

    return clock.until(lambda: stop.is_set() or removed(), STOP_SECONDS, POLL_SECONDS) and not stop.is_set()


def _add_again() -> None:
    """Make the kubelet see the manifest move away and back, as it does when kubeadm restarts etcd.

    The kubelet starts such a pod in its next housekeeping, within 2 s (HandlePodCleanups in
    pkg/kubelet/kubelet_pods.go). It ignores hidden files. An exchange with a copy causes the same inotify events as two
    renames, and an interruption cannot leave the node without the manifest. The second one restores the inode.
    """
    manifest = static_pods.manifest(API_SERVER)
    copy = manifest.with_name(f".{manifest.name}")
    files.write_atomic(str(copy), manifest.read_bytes(), mode=0o600)
    try:
        _exchange(manifest, copy)
        _exchange(manifest, copy)
    finally:
        copy.unlink()


def _exchange(first: Path, second: Path) -> None:
    """renameat2(2), which Python's os module lacks."""
    if ctypes.CDLL(None, use_errno=True).renameat2(AT_FDCWD, bytes(first), AT_FDCWD, bytes(second), RENAME_EXCHANGE):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), str(first))


def _sandboxes() -> list[cri.Sandbox]:
    found = cri.local().sandboxes()
    return [
        sandbox
        for sandbox in found
        if sandbox.namespace == containers.NAMESPACE and sandbox.labels.get("component") == API_SERVER
    ]
