#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module cluster_health."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_health
short_description: Read the cluster state for check_cluster (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Runs on one control plane node. Returns the findings of M(kubeops.cluster.cluster_verify), the versions that
    M(kubeops.cluster.upgrade_cluster_facts) reads, and the targets for M(kubeops.cluster.node_paths).
  - Waits for nothing and never changes anything.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  expected:
    description: The expected state, as options of M(kubeops.cluster.cluster_verify).
    type: dict
    required: true
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..module_utils._core.errors import Refusal
from ..module_utils._core.module_call import run_module
from ..module_utils._health.check import cluster
from ..module_utils._modules import cluster_verify

OPTIONS: dict[str, Any] = {"expected": {"type": "dict", "required": True}}


def observe(module: AnsibleModule) -> dict[str, Any]:
    """The cluster, for exit_json."""
    checked = ArgumentSpecValidator(cluster_verify.OPTIONS).validate(module.params["expected"])
    if checked.error_messages:
        raise Refusal(
            "the option expected is invalid",
            "; ".join(checked.error_messages),
            "use the options of the module cluster_verify",
            rule="input",
        )
    return {"changed": False, **cluster.look(cluster_verify.expected(checked.validated_parameters))}


def main() -> None:
    """Parse options and run."""
    run_module(AnsibleModule(argument_spec=OPTIONS, supports_check_mode=True), observe)


if __name__ == "__main__":
    main()
