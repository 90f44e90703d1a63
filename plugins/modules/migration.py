#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a migration."""

from __future__ import annotations

DOCUMENTATION = r"""
module: migration
short_description: Observe a migration, or carry out one of its steps (internal)
version_added: 1.3.0
description:
  - Runs on a node, or for the cluster's objects on a control plane node. Every step can be repeated.
  - In check mode, it only observes, and reports every other step as changed.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  step:
    description:
      - V(observe_node), V(observe_cluster), or a step of C(module_utils/_operations/migration/steps.py).
    type: str
    required: true
  settings:
    description: What the plan has decided for this step.
    type: dict
    default: {}
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._kube.api import admin
from ..module_utils._operations.migration import steps

OPTIONS: dict[str, Any] = {"step": {"type": "str", "required": True}, "settings": {"type": "dict", "default": {}}}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Carry out the step."""
    step, settings, runner = module.params["step"], module.params["settings"], Runner(module)
    if step == "observe_node":
        return {"changed": False, "state": steps.node_state(runner, settings)}
    if step in steps.ON_NODE:
        return {"changed": module.check_mode or steps.on_node(step, runner, settings)}
    if step not in ("observe_cluster", *steps.IN_CLUSTER):
        raise KubeopsError(f"{step} is not a step of a migration", fix="use the playbook migrate_cluster")
    with admin() as api:
        api.require_healthy()
        if step == "observe_cluster":
            return {"changed": False, "state": steps.cluster_state(runner, api, settings)}
        return {"changed": module.check_mode or steps.in_cluster(step, runner, api, settings)}


def main() -> None:
    """Entry point."""
    run_module(PrivateModule(OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
