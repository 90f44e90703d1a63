#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module cluster_inventory."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_inventory
short_description: Write an inventory from a running cluster (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - An action that queries the first healthy control plane node among the play's hosts, once for all hosts. No groups
    are needed.
  - Writes an inventory for the whole cluster to a new directory on the controller. Hosts are named after their Nodes.
    Variables are written only if they differ from this collection's defaults.
  - Changes nothing on any machine of the cluster, and writes no secrets.
extends_documentation_fragment: kubeops.cluster.attributes.changes
options:
  dest:
    description:
      - Directory on the controller. It is never overwritten. If it has another inventory, the module fails and shows
        the difference.
    type: path
    required: true
  source:
    description: With V(inventory), the play's Kubespray inventory is translated, and no host is contacted.
    type: str
    choices: [cluster, inventory]
    default: cluster
attributes:
  bypass_host_loop:
    description: Runs once for all hosts of the play.
    support: full
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import adoption_probe


def main() -> None:
    """Parse options and run."""
    options = {
        "dest": {"type": "path", "required": True},
        "source": {"type": "str", "choices": ["cluster", "inventory"], "default": "cluster"},
    }
    module = AnsibleModule(argument_spec=options, supports_check_mode=True)
    run_module(module, lambda given: {"changed": False, **adoption_probe.probe(Runner(given))})


if __name__ == "__main__":
    main()
