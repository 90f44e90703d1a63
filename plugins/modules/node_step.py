#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_step
short_description: Run one step of a role on a node (internal)
version_added: 1.0.0
description:
  - For the roles of this collection. Each step is one module, whose options are computed on the controller from the
    variables of the role, the host and other hosts.
  - M(kubeops.cluster.node_compare) runs the same steps in check mode.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  function:
    description:
      - The function, as C(FILE:NAME). The file is relative to C(plugins/plugin_utils/_operations).
      - The file's table C(STEPS) gives its module, and says where that runs.
    type: str
    required: true
  options:
    description: Additional options for the module.
    type: dict
    default: {}
  inputs:
    description: Keyword arguments for the step's functions, such as results of earlier tasks.
    type: dict
    default: {}
  per_host:
    description: Like O(inputs), but each value is the name of a registered variable, which is read for all hosts.
    type: dict
    default: {}
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""
