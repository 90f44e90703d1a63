#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible module that takes a snapshot from the data directory of a stopped etcd member."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_salvage
short_description: Take a snapshot from the disk of a stopped etcd member (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - For a cluster that lost quorum. Starts a private, temporary etcd on a copy of the data, and takes a verified
    snapshot from it. The original data is not changed.
  - The snapshot contains every write that this member knew to be committed. The last writes before a crash may be only
    in another member's log. So salvage every remaining member, and use the snapshot with the highest C(revision).
    Salvaging adds entries to the log, so C(raft_index) is higher than the member's was.
  - Needs free space equal to the size of the data, in the data directory or else in C(/var/lib/kubeops). So it also
    works if the data disk has become read-only.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.etcd_programs
options:
  data_dir:
    description: Data directory of the member.
    type: path
    default: /var/lib/etcd
  name:
    description: Name of the member.
    type: str
    required: true
  directory:
    description: Where the snapshot is kept.
    type: path
    default: /var/lib/kubeops/etcd-snapshots
  cluster_name:
    description: Name of the cluster, a part of the file name.
    type: str
    default: kubernetes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import paths
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._etcd import argspec, salvage, snapshot_store


def run(module: AnsibleModule) -> dict[str, Any]:
    """Salvage."""
    params = module.params
    if module.check_mode:
        return {"changed": True}
    request = snapshot_store.Request(params["directory"], params["cluster_name"], "manual")
    path, manifest = salvage.run(params["data_dir"], params["name"], argspec.source(params, Runner(module)), request)
    return {"changed": True, "snapshot": path, "manifest": manifest}


def main() -> None:
    """Entry point."""
    options = {
        **argspec.PROGRAMS,
        "data_dir": {"type": "path", "default": paths.ETCD_DATA},
        "name": {"type": "str", "required": True},
        "directory": {"type": "path", "default": "/var/lib/kubeops/etcd-snapshots"},
        "cluster_name": {"type": "str", "default": "kubernetes"},
    }
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
