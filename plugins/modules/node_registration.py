#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module node_registration."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_registration
short_description: Delete a removed node from the cluster's API (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - An action that runs the module on the first healthy host of the group C(control_plane), whichever host the task is
    for.
  - Deletes the Node object. Kubernetes then reschedules the pods of a dead node, within about a minute.
  - Removes the node's names from the certificate SANs in kubeadm's stored configuration. Existing certificates are not
    changed.
  - If the node is Ready, waits until its volumes are detached. First drain it (M(kubeops.cluster.node_drain)) and
    remove its etcd member (M(kubeops.cluster.etcd_member)).
extends_documentation_fragment: kubeops.cluster.attributes.changes
options:
  name:
    description: Name of the Node object.
    type: str
    required: true
  names:
    description: The machine's other names and addresses, which may be certificate SANs.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait for a Ready node's volumes to be detached.
    type: int
    default: 120
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._kube import api
from ..module_utils._operations.removal import registration


def run(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, act."""
    name = module.params["name"]
    with api.admin() as client:
        client.require_healthy()
        wait = 0 if module.check_mode else module.params["timeout"]
        seen = registration.wait_for_volumes(client, name, wait)
        planned = registration.plan(seen, name, module.params["names"])
        if not module.check_mode:
            registration.carry_out(client, name, planned)
    return {**planned.as_result(), "volumes": list(seen.volumes)}


def main() -> None:
    """Parse options and run."""
    options = {
        "name": {"type": "str", "required": True},
        "names": {"type": "list", "elements": "str", "default": []},
        "timeout": {"type": "int", "default": 120},
    }
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
