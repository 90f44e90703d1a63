#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible module that waits until etcd is healthy and consistent."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_verify
short_description: Wait until etcd is one healthy cluster with consistent data
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Waits until the expected members all respond, have the same cluster ID and leader, report no errors, and have the
    same hash of all keys at one revision. Alarms are reported, but do not block.
  - If the gateway is disabled (C(--enable-grpc-gateway=false)), members and their health are read with C(etcdctl).
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.etcd
  - kubeops.cluster.etcd_programs
options:
  members:
    description: Names of all members.
    type: list
    elements: str
    required: true
  revision:
    description: Revision that every member must have reached.
    type: int
    default: 0
  cluster_id:
    description:
      - Expected cluster ID, as in RV(kubeops.cluster.etcd_restore#module:cluster_id). Empty accepts any.
    type: str
    default: ''
  excused:
    description: Names of members that may be unreachable or missing. A warning lists them.
    type: list
    elements: str
    default: []
  content:
    description: Whether to compare the hash of all keys. Every member reads all its keys for this.
    type: bool
    default: true
  timeout:
    description: Seconds to wait.
    type: int
    default: 300
"""

EXAMPLES = r"""
- name: Wait until the three members form one healthy cluster
  kubeops.cluster.etcd_verify:
    endpoints: ['https://192.0.2.11:2379', 'https://192.0.2.12:2379', 'https://192.0.2.13:2379']
    members: [cp1, cp2, cp3]
"""

RETURN = r"""
cluster:
  description:
    - The cluster ID, the leader, the common revision and the hash at that revision, and the alarms.
    - C(away) lists the members in O(excused) that did not respond.
  returned: success
  type: dict
  sample: {"alarms": [], "away": [], "cluster_id": "6012025715201963436", "hash": 3149283412, "leader": "cp2",
           "revision": 1000001304}
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import etcd_verify


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(etcd_verify.OPTIONS, supports_check_mode=True), etcd_verify.run)


if __name__ == "__main__":
    main()
