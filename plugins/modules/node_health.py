#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module node_health."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_health
short_description: Read a node's state for check_cluster (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Reads CPU, memory and disk usage, etcd's disk latency and size, certificates, etcd snapshots, versions, flags and
    feature gates. Tests the network paths that pods use.
  - What cannot be read is V(null), with the reason in C(notes). Never changes anything.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  facts:
    description:
      - The facts C(binaries), C(runtime) and C(cgroup) from M(kubeops.cluster.node_facts). If empty, the module gathers
        them.
    type: dict
    default: {}
  disks:
    description: Additional paths whose file systems are checked.
    type: list
    elements: str
    default: []
  etcd_metrics:
    description:
      - Metrics URL of an etcd member that is not a static pod, such as V(http://127.0.0.1:2381). Empty for none.
    type: str
    default: ''
  certificates:
    description: Options of M(kubeops.cluster.cert_check) that differ from their defaults.
    type: dict
    default: {}
  backup_directory:
    description: Directory of the etcd snapshots.
    type: path
    default: /var/lib/kubeops/etcd-snapshots
  cluster_name:
    description: The cluster whose snapshots count. If empty, all do.
    type: str
    default: kubernetes
  target_credentials:
    description:
      - C(targets), C(https_proxy) and C(no_proxy) as for M(kubeops.cluster.etcd_ship), and the C(cluster_name) whose
        newest backup is read. If empty, no backup target is contacted.
    type: dict
    default: {}
  paths:
    description: Options of M(kubeops.cluster.node_paths). If empty, no network paths are tested.
    type: dict
    default: {}
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
health:
  description:
    - C(use) (percent), C(etcd) (C(write_ms), C(size_mib), C(quota_percent), C(fragmentation_percent)), C(certificates),
      C(backups), C(backup_timer), C(restore) (C(message) and C(fix) if no binary can restore a snapshot), C(offsite),
      C(kubernetes_cas), C(traits), C(running), C(protection), C(renewal), C(runs), C(lock), C(paths),
      and C(notes).
  returned: always
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._health.check import node

OPTIONS: dict[str, Any] = {
    "facts": {"type": "dict", "default": {}},
    "disks": {"type": "list", "elements": "str", "default": []},
    "etcd_metrics": {"type": "str", "default": ""},
    "certificates": {"type": "dict", "default": {}},
    "backup_directory": {"type": "path", "default": "/var/lib/kubeops/etcd-snapshots"},
    "cluster_name": {"type": "str", "default": "kubernetes"},
    "target_credentials": {"type": "dict", "default": {}},
    "paths": {"type": "dict", "default": {}},
}


def observe(module: AnsibleModule) -> dict[str, Any]:
    """The node, for exit_json."""
    return {"changed": False, "health": node.look(Runner(module), module.params)}


def main() -> None:
    """Parse options and run."""
    run_module(PrivateModule(argument_spec=OPTIONS, supports_check_mode=True), observe)


if __name__ == "__main__":
    main()
