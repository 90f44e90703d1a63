#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: role_plan
short_description: Decide what a role has to do on a host (internal)
version_added: 1.0.0
description:
  - For the roles of this collection. Computes on the controller what the tasks need, from the variables of the role,
    the host and other hosts, and from gathered facts.
  - Fails before any change if the role must not continue.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  function:
    description:
      - The function, as C(FILE:NAME). The file is relative to C(plugins/plugin_utils/_operations).
      - It returns the values for the role, or raises a refusal.
    type: str
    required: true
  inputs:
    description: Keyword arguments for the decision's function, such as results of earlier tasks.
    type: dict
    default: {}
  per_host:
    description: Like O(inputs), but each value is the name of a registered variable, which is read for all hosts.
    type: dict
    default: {}
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""
