#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module node_address."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_address
short_description: Change the IP address of a node in a running cluster (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Changes this node's address wherever kubeadm wrote it. That is the kubelet flags and, on a control plane node, the
    certificates and manifests of etcd and the API server, and the kubeconfigs that point to the node's own API server.
  - The machine must have the new address. It may have lost the old one already.
  - A control plane node keeps its etcd member, whose peer URL is updated. Nothing is restarted while another control
    plane node is down, or if etcd would lose quorum.
  - flannel is restarted if the machine no longer has the address that flannel advertises. Cilium is restarted at once.
  - State is read from the node. After an interruption, run it again.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.kubeadm.lock
options:
  addresses:
    description: The node's address, or one for each IP family. The API server and etcd use the first.
    type: list
    elements: str
    required: true
  endpoint:
    description: >-
      The control plane endpoint, as host and port. The module refuses if it is this control plane node's old address.
      If empty, it is read from C(admin.conf).
    type: str
    default: ''
  others:
    description: >-
      Addresses of the other control plane nodes. One of them updates the peer URL if this node's etcd member is down.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import files, paths
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, refuse, require_done
from ..module_utils._core.runner import Runner
from ..module_utils._kube import kubeconfig
from ..module_utils._kubeadm import journal
from ..module_utils._operations.node_address import act, plan, probe


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "addresses": {"type": "list", "elements": "str", "required": True},
            "endpoint": {"type": "str", "default": ""},
            "others": {"type": "list", "elements": "str", "default": []},
            "lock_timeout": journal.LOCK_TIMEOUT,
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, refuse or act, verify, under this node's lock."""
    params, runner = module.params, Runner(module)

    def look() -> Plan:
        endpoint = params["endpoint"] or kubeconfig.server(files.read_text(paths.ADMIN_CONF) or "").partition("//")[2]
        return plan.plan(params["addresses"], endpoint, probe.observe(runner, params["others"]))

    with journal.exclusive(params["lock_timeout"]):
        planned = look()
        refuse(planned.refusals)
        if planned.changed:
            act.require_others(planned, params["others"])
        if planned.changed and not module.check_mode:
            act.carry_out(act.Node(runner, params["addresses"][0], params["others"]), planned)
            require_done(
                look(),
                "the address was changed, but some files or components still use another one",
                "run again; if the same items remain, check whether another tool changes them back",
            )
        return planned.as_result()


if __name__ == "__main__":
    main()
