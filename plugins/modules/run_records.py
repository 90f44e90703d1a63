#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module run_records."""

from __future__ import annotations

DOCUMENTATION = r"""
module: run_records
short_description: Copy the records of runs to the cluster (internal)
version_added: 1.3.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Adds O(record), and the records that this control plane node has in C(/var/lib/kubeops/runs), to the ConfigMap
    C(kubeops-runs) in C(kube-system). That keeps the last 50.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
attributes:
  diff_mode:
    support: none
options:
  record:
    description: The record of the run that has just ended, as JSON.
    type: json
    required: true
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._kube.api import admin
from ..module_utils._kubeadm import lock_record, run_record

SECONDS = 5.0


def run(module: AnsibleModule) -> dict[str, Any]:
    """The next run may have the lock already."""
    texts = [module.params["record"], *run_record.on_node()]
    running = lock_record.held().get("started", "")
    with admin() as client:
        return {"changed": run_record.publish(client.within(SECONDS), texts, running, act=not module.check_mode)}


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule({"record": {"type": "json", "required": True}}, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
