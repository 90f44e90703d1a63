#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module node_reset."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_reset
short_description: Remove Kubernetes, its pod network and this collection's files from a machine (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Stops the kubelet, and removes its pods, mounts and files, keys, and etcd data. Then the machine can join a
    cluster again without a reboot.
  - Also removes the interfaces, routes and firewall rules of kube-proxy and of the pod networks flannel, Calico, Cilium
    and C(bridge), and everything that this collection wrote. That includes etcd snapshots, copies of keys, and the
    rules that it added to firewalld or ufw.
  - "Everything else stays: other containers and their networks, other firewall rules, the container runtime, installed
    binaries, and other file systems. It never deletes what is on a mounted file system."
  - A kubelet unit that another tool installed, and that gets its flags from C(/etc/kubernetes), is renamed. Kubespray's
    certificate renewal timer is disabled.
  - Does not contact the cluster. Remove the machine's Node and etcd member first.
  - After an interruption, run it again.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.kubeadm.lock
options:
  etcd_data_dirs:
    description:
      - Data directories of etcd, in addition to C(/var/lib/etcd) and those that the machine's own settings name. Only
        etcd's data in them is removed.
    type: list
    elements: path
    default: []
  metric_dirs:
    description: Directories of the node exporter's textfile collector that have metrics of this collection.
    type: list
    elements: path
    default: []
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import journal
from ..module_utils._operations.reset import reset
from ..module_utils._operations.reset.probe import Request


def run(module: AnsibleModule) -> dict[str, Any]:
    """Run the whole reset under this node's lock."""
    runner, params = Runner(module), module.params
    request = Request(params["etcd_data_dirs"], [path for path in params["metric_dirs"] if path])
    if module.check_mode:
        return reset.planned(runner, request).as_result()
    with journal.exclusive(params["lock_timeout"]):
        # The facts that this run has gathered about the machine are now out of date.
        return {**reset.carry_out(runner, request).as_result(), "ansible_facts": {"kubeops_node": {}}}


def main() -> None:
    """Entry point."""
    options = {
        "etcd_data_dirs": {"type": "list", "elements": "path", "default": []},
        "metric_dirs": {"type": "list", "elements": "path", "default": []},
        "lock_timeout": journal.LOCK_TIMEOUT,
    }
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
