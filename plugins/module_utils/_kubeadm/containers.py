# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The control plane's containers on this node."""

from __future__ import annotations

from .._core.errors import KubeopsError
from .._host.runtime import cri

NAMESPACE = "kube-system"


def newest() -> dict[str, cri.Container]:
    """The newest container of each component, running or not, by the component's name.

    Only static pods count. Others, such as that of Cilium's Cluster Mesh, can have a container named etcd too.
    """
    runtime = cri.local()
    listed = [found for found in runtime.containers() if found.namespace == NAMESPACE]
    others = {pod.name for pod in runtime.sandboxes() if pod.namespace == NAMESPACE and pod.source == "api"}
    return {found.name: found for found in listed if found.pod not in others}


def running(name: str) -> str:
    """The id of a component's running container; empty between two attempts of one that is crash looping."""
    found = newest().get(name, cri.Container())
    return found.id if found.running else ""


def stop(name: str, grace: int = 0) -> None:
    """Stop a component's container, if it runs, also that of an older pod. The kubelet starts a new one."""
    runtime, pod = cri.local(), newest().get(name, cri.Container()).pod
    for found in runtime.containers():
        if found.running and (found.namespace, found.pod, found.name) == (NAMESPACE, pod, name):
            runtime.stop_container(found.id, grace)


def require_image(image: str, runtime: cri.Client | None = None) -> None:
    """Pull an image that is missing. The kubelet would pull it only after it has stopped the old pod."""
    runtime = runtime or cri.local()
    try:
        if not runtime.image_id(image):
            runtime.pull_image(image)
    except KubeopsError as error:
        raise KubeopsError(
            f"the image {image} is not on this node and cannot be pulled; no manifest was changed",
            seen=error.seen or error.what,
            fix="add the image to the bundle or the registry, or correct the container runtime's mirrors, proxy and "
            "credentials. Then run the same playbook again",
        ) from error
