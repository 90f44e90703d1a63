#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: submit_plan
short_description: Report the plan of a playbook, and require its approval (internal)
version_added: 1.0.0
description:
  - Run it between planning and the first change. With C(--check), the plan is printed at the end of the run.
  - C(kubeops_plan_file) sets where the plan is written, and C(kubeops_fail_on_drift) whether drift fails the run.
    C(kubeops_metrics) is written only by C(create_cluster) with C(--check).
  - With C(kubeops_approvers), a plan with changes must match the one in C(kubeops_approved_plan), which must be less
    than 24 hours old and signed by another person. This is not checked with C(--check).
author:
  - kubeops.cluster contributors (@kubeops)
options:
  playbook:
    description: Name of the playbook. A plan that was signed for another one is refused.
    type: str
    required: true
  destructive:
    description: Whether this run destroys data, although its playbook does not always. Production then needs approval.
    type: bool
    default: false
  changes:
    description:
      - Each has C(stage), C(host), C(change), C(reason), and optionally C(seconds), an estimate.
    type: list
    elements: dict
  upgrade:
    description: What M(kubeops.cluster.upgrade_plan) returned.
    type: dict
  results:
    description:
      - Names of variables, by stage, in which each host has the result of a module that returns a C(plan), such as
        M(kubeops.cluster.cert_renew) with C(check_mode).
    type: dict
extends_documentation_fragment:
  - kubeops.cluster.attributes.action
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""
