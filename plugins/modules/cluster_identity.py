# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell which cluster this is."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_identity
short_description: Identify a cluster before a destructive operation is confirmed (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Many clusters have kubeadm's default name, C(kubernetes). This module tells them apart by the API address, the CA
    certificate, the nodes and the age.
  - Queries a control plane node whose API server responds. If there is none, it reads the files of one, and the nodes
    are unknown.
options:
  name:
    description: Name of the cluster in its inventory, which has to be confirmed.
    type: str
    required: true
  offline:
    description: Set by the action. Whether only files are read.
    type: bool
    default: false
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.module_call import run_module
from ..module_utils._kubeadm import identity


def run(module: AnsibleModule) -> dict[str, Any]:
    """Return the cluster's identity."""
    found = identity.observe(module.params["name"], offline=module.params["offline"])
    text = found.text(clock.now())
    return {"changed": False, **found.as_dict(), "text": text, "warnings": found.warnings()}


def main() -> None:
    """Entry point."""
    options = {"name": {"type": "str", "required": True}, "offline": {"type": "bool", "default": False}}
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
