#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible module that finds pods running on a node that the API server does not know."""

from __future__ import annotations

DOCUMENTATION = r"""
module: phantom_pods
short_description: Find pods on a node that the API server does not know (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - After a restore, a node may still run pods that were created after the snapshot and are no longer managed (phantom
    pods). See U(https://github.com/kubernetes/kubernetes/issues/131115). A healthy kubelet removes them by itself. This
    module finds any that remain.
  - It first lists the running pods, and then queries the API server with the kubelet's credentials. So a pod that is
    created meanwhile is never mistaken for a phantom.
  - If this node has no Node object, the module cannot check for phantoms, and warns.
  - Static pods are never phantoms, because they come from files.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
options:
  clear:
    description: Whether phantom pods are stopped and removed.
    type: bool
    default: false
  timeout:
    description: Seconds to wait for the kubelet to remove them.
    type: int
    default: 30
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

import operator
from typing import Any
from urllib.parse import quote

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.module_call import run_module
from ..module_utils._host.runtime import cri
from ..module_utils._kube.api import ApiClient, object_path
from ..module_utils._kube.kubelet_api import as_kubelet
from ..module_utils._kubeadm import probe
from ..module_utils._operations import restore_leftovers

POLL_SECONDS = 3.0
ENDPOINT_SECONDS = 120.0


def look(client: ApiClient, node: str, timeout: float) -> list[restore_leftovers.Sandbox]:
    """Return the phantom pods that remain after waiting for the kubelet."""

    def left() -> list[restore_leftovers.Sandbox]:
        listed = cri.local().sandboxes()
        known = client.items(f"{object_path('pods', '')}?fieldSelector=spec.nodeName%3D{quote(node)}")
        return restore_leftovers.phantoms(listed, [pod["metadata"]["uid"] for pod in known])

    return clock.watch(left, operator.not_, timeout, POLL_SECONDS)


def run(module: AnsibleModule) -> dict[str, Any]:
    """Find phantom pods, and remove them if requested."""
    clear, node = module.params["clear"], probe.own_node_name()
    with as_kubelet() as client:
        # The API servers have just restarted, and the load balancer may not have taken them back yet.
        clock.until(client.ready, ENDPOINT_SECONDS, POLL_SECONDS)
        if not node or client.get(object_path("nodes", node)) is None:
            warning = f"cannot check for phantom pods: there is no Node object for {node or 'this host'}"
            return {"changed": False, "phantoms": [], "warnings": [warning]}
        found = look(client, node, module.params["timeout"])
    if clear and not module.check_mode:
        for sandbox in found:
            cri.local().remove_sandbox(sandbox.id)
    return {"changed": bool(clear and found), "phantoms": [sandbox.as_dict() for sandbox in found]}


def main() -> None:
    """Entry point."""
    options = {
        "clear": {"type": "bool", "default": False},
        "timeout": {"type": "int", "default": 30},
    }
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
