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
- name: Read the settings of the live cluster
  kubeops.cluster.live_settings:
  register: live
"""

RETURN = r"""
kept:
  description: Host to its variables and their values.
  returned: always
  type: dict
  sample: {"cp1": {"kubeops_pod_subnet": "10.10.0.0/16"}}
encrypted:
  description: The variables in RV(kept) that include values from Ansible Vault.
  returned: if the cluster's settings were read
  type: list
  elements: str
manual:
  description:
    - Manual edits of the control plane's static pod manifests, by node and component, for the option of the same name
      of M(kubeops.cluster.kubeadm_reconfigure).
    - Empty if C(kubeops_manual_settings) is C(keep) or C(drop).
  returned: always
  type: dict
  sample: {"cp1": {"kube-apiserver": {"flags": {"event-ttl": ["3h"]}, "volumes": {}}}}
observed_at:
  description: When the controller began to read the settings, as a Unix time.
  returned: always
  type: float
  version_added: 1.1.0
control_plane:
  description: The control plane node that responded; empty if none did.
  returned: always
  type: str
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
