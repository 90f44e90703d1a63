# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shortens the pause between the end of a static pod and the start of its replacement.

While the old pod terminates, the kubelet defers the new one for 10 to 15 s at a time (allowPodStart in
pkg/kubelet/pod_workers.go). An update of the mirror pod makes it check again immediately (HandlePodUpdates in
pkg/kubelet/kubelet.go). The kubelet still decides when the new pod may start.

This has no effect while the kubelet's API server is down, or on a kubelet that ignores such updates, as 1.36.3 does.
"""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace

from .._core import clock, files, paths
from .._core.errors import KubeopsError
from .._host.runtime import cri
from .._kube import kubeconfig, static_pod
from .._kube.api import MERGE_PATCH, admin, object_path
from .containers import NAMESPACE
from .local_health import ETCD

ANNOTATION = "kubeops.io/sync-requested"
# On a mirror pod: the UID of the static pod that it represents.
CONFIG_HASH = "kubernetes.io/config.hash"
POLL_SECONDS = 0.5
REQUEST_SECONDS = 2.0


@contextmanager
def without_back_off() -> Iterator[None]:
    """During the block, ask the kubelet to sync each control plane pod that has stopped and has no successor yet."""
    done = threading.Event()
    last_seen: dict[str, str] = {}

    def poll() -> None:
        # The API is often unavailable here, and then the kubelet starts the pod after its back-off.
        with suppress(KubeopsError, OSError):
            running = _running()
            last_seen.update(running)
            for name in sorted(last_seen.keys() - running.keys()):
                _request_sync(name, last_seen[name])

    def watch() -> None:
        while not done.wait(POLL_SECONDS):
            poll()

    poll()
    thread = threading.Thread(target=watch, daemon=True)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def _running() -> dict[str, str]:
    """The UID of each running control plane pod, by the pod's name."""
    return {
        sandbox.name: sandbox.uid
        for sandbox in cri.local(REQUEST_SECONDS).sandboxes()
        if sandbox.ready
        and (sandbox.namespace, sandbox.source) == (NAMESPACE, "file")
        and sandbox.labels.get("component") in (ETCD, *static_pod.KUBERNETES)
    }


def _request_sync(name: str, stopped_uid: str) -> None:
    """Annotate the mirror pod of the stopped pod, which the kubelet deletes next. Its successor is never changed."""
    path = object_path("pods", name, NAMESPACE)
    with admin() as own:
        server = kubeconfig.server(files.read_text(paths.KUBELET_CONF) or "") or own.url
        api = replace(own, url=server, timeout=REQUEST_SECONDS, retries=False)
        metadata = (api.get(path) or {}).get("metadata", {})
        if metadata.get("annotations", {}).get(CONFIG_HASH) == stopped_uid:
            # The API server rejects a patch with another object's UID.
            patch = {"uid": metadata["uid"], "annotations": {ANNOTATION: clock.now().isoformat()}}
            api.patch(path, {"metadata": patch}, MERGE_PATCH)
