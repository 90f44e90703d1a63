# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubeadm_rebuild module: starts the first control plane node of a cluster that has lost all of them."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_rebuild
short_description: Start a control plane node from a snapshot and the cluster's keys (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Restores a stacked etcd, installs the keys, and runs the phases of C(kubeadm init) that a node needs. It then
    deletes the Nodes of the old control plane.
  - The role C(rebuild_cluster) decides from the results of O(state=observed) whether that is safe.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.kubeadm.lock
options:
  state:
    description: V(observed) and V(described) change nothing. V(described) is for a running cluster.
    type: str
    choices: [described, observed, started]
    required: true
  old:
    description: For V(observed), the old machines, like O(kubeops.cluster.reachability#module:peers).
    type: list
    elements: dict
    default: []
  endpoint:
    description: For V(observed), the control plane endpoint as C(host:port).
    type: str
  data_dir:
    description: For V(observed), etcd's data directory.
    type: path
    default: /var/lib/etcd
  etcd_url:
    description: For V(observed), the client URL of this host's external etcd member.
    type: str
    default: ''
  node:
    description: Like O(kubeops.cluster.kubeadm_init#module:node).
    type: dict
  extra:
    description: Overlays by kind, of which C(InitConfiguration) is used.
    type: dict
    default: {}
  documents:
    description: The cluster's ClusterConfiguration and KubeletConfiguration, in this order.
    type: list
    elements: dict
  files:
    description: The content of keys and other files, by path. One without content must exist already.
    type: dict
  snapshot:
    description: Its C(revision), the arguments of its C(restore), and C(bin_dir) with etcdutl.
    type: dict
  staying:
    description: Names of the new control plane nodes and of empty workers. An old Node with such a name is kept.
    type: list
    elements: str
    default: []
  wait_for_network:
    description: Whether to wait until the Node is Ready.
    type: bool
    default: false
  proxy_variables:
    description: Names of the login session's proxy variables that the control plane inherits.
    type: list
    elements: str
    default: []
  backup_directory:
    description: For V(described), the directory with this host's snapshots.
    type: path
  cluster_name:
    description: For V(described), the cluster's name in their file names.
    type: str
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import paths
from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import component_files, config, journal
from ..module_utils._operations.rebuild import first_node, probe

OPTIONS: dict[str, Any] = {
    "state": {"type": "str", "choices": ["described", "observed", "started"], "required": True},
    "old": {"type": "list", "elements": "dict", "default": []},
    "endpoint": {"type": "str"},
    "data_dir": {"type": "path", "default": paths.ETCD_DATA},
    "etcd_url": {"type": "str", "default": ""},
    "node": {"type": "dict"},
    "extra": {"type": "dict", "default": {}},
    "documents": {"type": "list", "elements": "dict"},
    "files": {"type": "dict", "no_log": True},
    "snapshot": {"type": "dict"},
    "staying": {"type": "list", "elements": "str", "default": []},
    "wait_for_network": {"type": "bool", "default": False},
    "proxy_variables": {"type": "list", "elements": "str", "default": []},
    "backup_directory": {"type": "path"},
    "cluster_name": {"type": "str"},
    "lock_timeout": journal.LOCK_TIMEOUT,
}
REQUIRED = [
    ("state", "described", ["backup_directory", "cluster_name"]),
    ("state", "observed", ["endpoint"]),
    ("state", "started", ["node", "documents", "files", "snapshot"]),
]


def run(module: AnsibleModule) -> dict[str, Any]:
    """Observe or start the node, once the module of a killed run has ended."""
    given = module.params
    if given["state"] == "described":
        return {"changed": False, "described": probe.described(given["backup_directory"], given["cluster_name"])}
    if given["state"] == "observed":
        component_files.require(given["files"] or {})
        journal.settle(given["lock_timeout"])
        seen = probe.observe(given["old"], given["endpoint"], given["data_dir"], given["etcd_url"])
        return {"changed": False, "observed": seen}
    same = ("extra", "documents", "files", "snapshot", "staying", "wait_for_network")
    request = first_node.Request(config.Node(**given["node"]), **{name: given[name] for name in same})
    if not module.check_mode:
        with journal.exclusive(given["lock_timeout"]):
            first_node.start(Runner(module, given["proxy_variables"]), request)
    return {"changed": True}


def main() -> None:
    """Entry point."""
    run_module(PrivateModule(argument_spec=OPTIONS, required_if=REQUIRED, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
