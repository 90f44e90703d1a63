#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_records: reads what the archive of a diagnosis has about a node."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_records
short_description: Read a node's logs, configuration and events without secrets (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Collects a node's part of the archive of C(diagnose_cluster). Secrets are removed on the node.
  - What cannot be read, such as events while the API server is down, is listed in C(not-collected.txt).
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  limit:
    description: Maximum size of all files together, in bytes. The largest files lose their first lines.
    type: int
    default: 2097152
  findings:
    description: A text to search for this node's secrets. Set C(no_log) on the task if you pass one.
    type: str
    default: ""
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._health.diagnosis import records

OPTIONS: dict[str, Any] = {"limit": {"type": "int", "default": 2097152}, "findings": {"type": "str", "default": ""}}


def observe(module: AnsibleModule) -> dict[str, Any]:
    """Return the module's result."""
    return {"changed": False, **records.collect(Runner(module), module.params["limit"], module.params["findings"])}


def main() -> None:
    """Parse options and run."""
    run_module(AnsibleModule(argument_spec=OPTIONS, supports_check_mode=True), observe)


if __name__ == "__main__":
    main()
