#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module network_change: a change to a node's network that undoes itself."""

from __future__ import annotations

DOCUMENTATION = r"""
module: network_change
short_description: Change a node's network, and undo that unless SSH and its peers still respond (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Runs the commands that C(diagnose_cluster) prints for routes, addresses, interfaces, sysctls and firewalls.
  - The node undoes them if one fails or is interrupted, if a peer stops responding, or if Ansible cannot log in again.
options:
  steps:
    description: The commands, in their order.
    type: list
    elements: dict
    default: []
    suboptions:
      run:
        description: A shell command.
        type: str
        required: true
      undo:
        description: The shell command that takes it back, also if only a part of it is done.
        type: str
        required: true
      shows:
        description: A shell command that prints what the step changes. While its output is the same, nothing is undone.
        type: str
        required: true
  peers:
    description: Each as C(ADDRESS:PORT). Those that respond before the change must respond after it.
    type: list
    elements: str
    default: []
  seconds:
    description: How long the node waits for the new login.
    type: int
    default: 60
  confirm:
    description: The change to keep. The action plugin sets it after the new login.
    type: str
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._operations import network_change

OPTIONS: dict[str, Any] = {
    "steps": {
        "type": "list",
        "elements": "dict",
        "default": [],
        "options": {name: {"type": "str", "required": True} for name in ("run", "undo", "shows")},
    },
    "peers": {"type": "list", "elements": "str", "default": []},
    "seconds": {"type": "int", "default": 60},
    "confirm": {"type": "str"},
}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Return the module's result."""
    given = module.params
    if given["confirm"]:
        network_change.confirm(given["confirm"])
        return {"changed": True, "msg": "SSH and the peers still respond, so the change stays"}
    diff = {"before": "", "after": "".join(f"{step['run']}\n" for step in given["steps"])}
    if module.check_mode or not given["steps"]:
        return {"changed": bool(given["steps"]), "diff": diff}
    pending = network_change.apply(Runner(module), given["steps"], given["peers"], given["seconds"])
    return {"changed": True, "pending": pending}


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
