#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module live_settings."""

from __future__ import annotations

DOCUMENTATION = r"""
module: live_settings
short_description: Read the settings of a running cluster that the inventory does not set (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Reads a running cluster's configuration. For each host of the play, it returns the C(kubeops_*) variables that are
    not set and whose defaults would change the cluster. With these as facts, a run changes only what the inventory
    sets.
  - An action that runs the module on the first healthy host of the group C(control_plane), once for all hosts. If no
    control plane node responds, nothing is returned.
  - A mapping such as C(kubeops_api_server_extra_args) replaces the cluster's values once it is set. Values that it
    lacks are removed, with a warning.
extends_documentation_fragment: kubeops.cluster.attributes.action
options: {}
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import live_settings_probe


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    run_module(module, lambda given: {"changed": False, "live": live_settings_probe.probe(Runner(given))})


if __name__ == "__main__":
    main()
