# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the kubelet start a changed static pod as soon as the old one has stopped.

The kubelet finds the old pod still running, and tries again only after 10 to 15 s (allowStaticPodStart in
pkg/kubelet/pod_workers.go), or when the mirror pod changes (HandlePodUpdates in pkg/kubelet/kubelet.go). So the old
mirror pod gets an annotation. If that fails, the new pod merely starts later.
"""

from __future__ import annotations

import threading
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager, suppress

from .._core import clock, files, paths
from .._core.errors import KubeopsError
from .._host import static_pods
from .._kube import kubeconfig, static_pod
from .._kube.api import MERGE_PATCH, ApiClient, admin, object_path
from . import containers, local_health, probe

ANNOTATION = "kubeops.io/sync-requested"
POLL_SECONDS = 0.5
REQUEST_SECONDS = 2.0
REJECTED = (400, 403, 404, 409, 422)


@contextmanager
def synced_promptly(names: Collection[str]) -> Iterator[None]:
    """For a block that may replace the manifests of these components."""
    manifests = {name: static_pods.manifest_text(name) for name in names}
    # A runtime that hangs must not delay a rollback.
    with clock.meanwhile(lambda stop: _watch(manifests, stop), 2 * REQUEST_SECONDS):
        yield


def _watch(manifests: Mapping[str, str], stop: threading.Event) -> None:
    """Uses the kubelet's API server, since the kubelet would not see the change without it."""
    with suppress(KubeopsError, OSError), admin() as client:
        api = client.at(kubeconfig.server(files.read_text(paths.KUBELET_CONF) or "")).within(REQUEST_SECONDS)
        old = {name: pod["metadata"]["uid"] for name in manifests if (pod := api.get(_path(name)))}
        while old and not stop.wait(POLL_SECONDS):
            for name, uid in list(old.items()):
                with suppress(KubeopsError):
                    if _may_start(name, manifests[name]) and not _annotate(api, name, uid):
                        del old[name]


def _may_start(name: str, old_manifest: str) -> bool:
    """A controller manager or scheduler that starts before its API server may exit, and then has to back off."""
    if static_pods.manifest_text(name) == old_manifest or containers.running(name):
        return False
    return name not in static_pod.LOCAL_PORTS or local_health.healthy(local_health.API_SERVER)


def _annotate(api: ApiClient, name: str, uid: str) -> bool:
    """False if the patch is rejected, as it is for the new mirror pod, which has another UID."""
    body = {"metadata": {"uid": uid, "annotations": {ANNOTATION: clock.now().isoformat()}}}
    return api.request(_path(name), "PATCH", body, {"Content-Type": MERGE_PATCH}).status not in REJECTED


def _path(name: str) -> str:
    return object_path("pods", f"{name}-{probe.own_node_name()}", containers.NAMESPACE)
