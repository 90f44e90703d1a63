#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module kube_proxy_pod."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_proxy_pod
short_description: Replace a node's kube-proxy if its DaemonSet has another image (internal)
version_added: 2.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - For a rollout that has stalled on a node that is down. Waits until the new pod is ready.
  - Run it on a control plane.
extends_documentation_fragment: kubeops.cluster.attributes.changes
options:
  node:
    description: Name of the Node.
    type: str
    required: true
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._kube import api_object, workload
from ..module_utils._kube.api import ApiClient, admin, object_path

NAME = "kube-proxy"
NAMESPACE = "kube-system"
TIMEOUT = 180.0
POLL_SECONDS = 1.0


def _image(spec: Mapping[str, Any]) -> str:
    """As the pod's template had it. Only the tag counts, because a webhook may rewrite the registry."""
    return str(spec["containers"][0]["image"]).partition("@")[0].rpartition(":")[2]


def replace(client: ApiClient, node: str, *, check_mode: bool) -> bool:
    """Return whether the pod was outdated. Raises KubeopsError if its replacement does not become ready."""
    daemon_set = client.get(object_path("daemonsets", NAME, NAMESPACE, workload.APPS))
    if daemon_set is None or workload.on_delete(daemon_set):
        return False
    wanted = _image(daemon_set["spec"]["template"]["spec"])
    path = f"{object_path('pods', '', NAMESPACE)}?labelSelector=k8s-app%3D{NAME}&fieldSelector=spec.nodeName%3D{node}"
    outdated = [pod["metadata"]["name"] for pod in client.items(path) if _image(pod["spec"]) != wanted]
    if check_mode or not outdated:
        return bool(outdated)
    for name in outdated:
        client.delete(object_path("pods", name, NAMESPACE))

    def is_replaced() -> bool:
        return any(_image(pod["spec"]) == wanted and api_object.is_ready(pod) for pod in client.items(path))

    if not clock.until(is_replaced, TIMEOUT, POLL_SECONDS):
        fix = f"run kubectl -n {NAMESPACE} describe pods -l k8s-app={NAME}, remove the cause, and run again"
        raise KubeopsError(f"{NAME} {wanted} is not ready on {node} after {TIMEOUT:g} s", fix=fix)
    return True


def run(module: AnsibleModule) -> dict[str, Any]:
    """Ask this control plane's own API server."""
    with admin() as client:
        client.require_healthy()
        return {"changed": replace(client, module.params["node"], check_mode=module.check_mode)}


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule({"node": {"type": "str", "required": True}}, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
