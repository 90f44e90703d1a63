#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible module that restores single objects from an etcd snapshot."""

from __future__ import annotations

DOCUMENTATION = r"""
module: snapshot_objects
short_description: Compare a snapshot's objects with the cluster, and restore them (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Runs on a control plane node. It keeps its files in a copy that M(kubeops.cluster.control_plane_copy) has created,
    also in check mode. Only O(state=restored) changes the cluster.
options:
  state:
    description:
      - V(checked) requires a ready API server and enough memory and disk space, and identifies the cluster.
      - V(read) starts the copy on O(snapshot), and saves the selected objects for the following states.
      - V(listed) returns a page of the selected objects, without the values of Secrets.
      - V(exported) returns a page of the objects that a restore would write. B(This includes Secrets.)
      - V(restored) creates the missing objects. In check mode it returns the plan.
    type: str
    choices: [checked, read, listed, exported, restored]
    required: true
  snapshot:
    description: A verified, unpacked snapshot in the directory of the copy.
    type: path
    default: ""
  encryption_file:
    description: An EncryptionConfiguration to use instead of this node's.
    type: path
    default: ""
  memory_mib:
    description: Combined memory limit for the copy's etcd and API server, in MiB.
    type: int
    default: 2048
  size:
    description: For O(state=checked), the size of the snapshot in bytes.
    type: int
    default: 0
  namespaces:
    description: Namespaces to select. Empty means all, and the objects that have none.
    type: list
    elements: str
    default: []
  kinds:
    description: Kinds to select, as for C(kubectl get).
    type: list
    elements: str
    default: []
  names:
    description: Shell patterns for the names to select.
    type: list
    elements: str
    default: []
  labels:
    description: A label selector.
    type: str
    default: ""
  matches:
    description: A hexadecimal number whose bit N tells whether to use object N of V(listed). Empty means all.
    type: str
    default: ""
  overwrite:
    description: Whether to replace objects that differ.
    type: bool
    default: false
  expect_digest:
    description: Refuse unless the plan has this RV(digest). Empty accepts any.
    type: str
    default: ""
  offset:
    description: The RV(next_offset) of the previous page.
    type: int
    default: 0
  timeout:
    description: Seconds for which each stage of a restore retries.
    type: int
    default: 120
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
cluster:
  description: The C(uid) of kube-system, the SHA-256 of the C(cas), and the names of the C(encryption_keys) or null.
  returned: state is checked
  type: dict
page:
  description: One JSON object on each line, compressed with zlib, in Base64.
  returned: state is listed or exported
  type: str
next_offset:
  description: Where the next page begins; 0 after the last.
  returned: state is listed or exported
  type: int
summary:
  description: Object counts by C(states) and C(actions), the first 200 C(objects), and how many are C(unlisted).
  returned: state is restored
  type: dict
digest:
  description: SHA-256 of all steps of the plan.
  returned: state is restored
  type: str
backup_file:
  description: The file on this node with the replaced objects; empty if there are none.
  returned: state is restored
  type: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._operations.objects import stages

OPTIONS: dict[str, Any] = {
    "state": {"type": "str", "choices": ["checked", "read", "listed", "exported", "restored"], "required": True},
    "snapshot": {"type": "path", "default": ""},
    "encryption_file": {"type": "path", "default": "", "no_log": False},
    "memory_mib": {"type": "int", "default": 2048},
    "size": {"type": "int", "default": 0},
    "namespaces": {"type": "list", "elements": "str", "default": []},
    "kinds": {"type": "list", "elements": "str", "default": []},
    "names": {"type": "list", "elements": "str", "default": []},
    "labels": {"type": "str", "default": ""},
    "matches": {"type": "str", "default": ""},
    "overwrite": {"type": "bool", "default": False},
    "expect_digest": {"type": "str", "default": ""},
    "offset": {"type": "int", "default": 0},
    "timeout": {"type": "int", "default": 120},
}


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(OPTIONS, supports_check_mode=True), stages.run)


if __name__ == "__main__":
    main()
