#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_plan
short_description: Plan what a run will change (internal)
version_added: 1.0.0
description:
  - Combines the results of M(kubeops.cluster.node_facts) and M(kubeops.cluster.node_compare) for the play's hosts. If
    all of them have joined, one control plane node also compares the cluster-wide state.
  - Hosts with nothing to do need no further task.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  compared:
    description: Name of the variable in which each host has the result of M(kubeops.cluster.node_compare).
    type: str
    required: true
extends_documentation_fragment:
  - kubeops.cluster.attributes.action
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""
