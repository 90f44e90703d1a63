#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible module that restores a stopped etcd member's data directory from a snapshot."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_restore
short_description: Restore an etcd member's data directory from a snapshot (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Verifies the snapshot, restores it next to the old data with C(etcdutl) or C(etcdctl), moves the old data aside,
    and moves the new data into place. See U(https://etcd.io/docs/v3.6/op-guide/recovery/).
  - Run it with the same snapshot on every member, while etcd is stopped on all of them. It refuses to touch the data of
    a running etcd.
  - If a run was interrupted, run it again. Data restored from the same snapshot is kept if etcd has not started on it,
    so a second run changes nothing.
  - It neither stops nor starts anything.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.etcd_programs
  - kubeops.cluster.etcd_unpacking
options:
  state:
    description:
      - V(restored) restores the snapshot. etcd must be stopped.
      - V(planned) makes the same checks, and changes nothing. Use it on every member before you stop the first one.
    type: str
    choices: [restored, planned]
    default: restored
  snapshot:
    description: Path of the snapshot on this node. The manifest next to it is used if it exists.
    type: path
    required: true
  name:
    description: Name of this member. It must be in O(initial_cluster).
    type: str
    required: true
  initial_cluster:
    description: Peer URL of every member of the restored cluster, by the member's name. The same on every member.
    type: dict
    required: true
  cluster_token:
    description:
      - Together with O(initial_cluster), it determines the ID of the restored cluster. The same on every member.
    type: str
    default: etcd-cluster
  data_dir:
    description: Data directory of the member. It is created if it is missing.
    type: path
    default: /var/lib/etcd
  bump_revision:
    description:
      - Amount to add to the revision, so that watching clients notice the restore and list again. See
        U(https://github.com/kubernetes/kubernetes/issues/107457). V(0) disables this.
      - This needs C(etcdutl) or C(etcdctl) 3.5.10 or newer.
    type: int
    default: 1000000000
  above_revision:
    description:
      - Highest revision that clients may have seen. The restored revision is O(bump_revision) above this or the
        snapshot's revision, whichever is higher. The same on every member. Without it, restoring a snapshot twice gives
        the same revision both times.
    type: int
    default: 0
  expect_sha256:
    description:
      - Expected SHA-256 of the snapshot, as in RV(kubeops.cluster.etcd_snapshot#module:verification). It ensures that
        every member is restored from the same snapshot.
    type: str
    default: ''
  timeout:
    description: Seconds that C(etcdutl) or C(etcdctl) may take.
    type: int
    default: 1800
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
cluster_id:
  description: ID of the restored cluster, a decimal number. An etcd with another cluster ID is running on different
    data.
  returned: success
  type: str
  sample: "6012025715201963436"
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import paths
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._etcd import argspec, restore


def run(module: AnsibleModule) -> dict[str, Any]:
    """Verify the snapshot, observe the data directory, plan, refuse or act, verify."""
    params, runner = module.params, Runner(module)
    request = restore.Request(
        snapshot=params["snapshot"],
        data_dir=params["data_dir"],
        name=params["name"],
        initial_cluster=params["initial_cluster"],
        token=params["cluster_token"],
        bump_revision=params["bump_revision"],
        above_revision=params["above_revision"],
        expect_sha256=params["expect_sha256"],
        without_hash=params["without_hash"],
        timeout=float(params["timeout"]),
    )
    source, packer = argspec.source(params, runner), argspec.unpacker(params, runner)
    if params["state"] == "planned":
        return {**restore.run(request, source, packer, act=False, stopped=False), "changed": False}
    return restore.run(request, source, packer, act=not module.check_mode)


def main() -> None:
    """Entry point."""
    module = AnsibleModule(
        argument_spec={
            **argspec.PROGRAMS,
            **argspec.UNPACKING,
            "without_hash": {"type": "bool", "default": False},
            "state": {"type": "str", "choices": ["restored", "planned"], "default": "restored"},
            "snapshot": {"type": "path", "required": True},
            "name": {"type": "str", "required": True},
            "initial_cluster": {"type": "dict", "required": True},
            "cluster_token": {"type": "str", "default": "etcd-cluster", "no_log": False},
            "data_dir": {"type": "path", "default": paths.ETCD_DATA},
            "bump_revision": {"type": "int", "default": 1_000_000_000},
            "above_revision": {"type": "int", "default": 0},
            "expect_sha256": {"type": "str", "default": ""},
            "timeout": {"type": "int", "default": 1800},
        },
        supports_check_mode=True,
    )
    run_module(module, run)


if __name__ == "__main__":
    main()
