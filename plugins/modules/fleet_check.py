#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: fleet_check
short_description: Check all clusters of kubeconfigs from the controller (internal)
version_added: 1.2.0
description:
  - For the role C(check_fleet), whose variables describe the options in detail.
  - Reads every cluster through C(kubectl), prints a table, and writes the result to files. It changes no cluster.
  - In check mode it writes no files.
author:
  - kubeops.cluster contributors (@kubeops)
requirements:
  - kubectl 1.23 or newer on the controller
  - jmespath on the controller, for O(columns)
options:
  kubeconfigs:
    description: Kubeconfig files or patterns. Empty means those that C(kubectl) uses.
    type: list
    elements: str
    default: []
  contexts:
    description: Names or patterns of contexts. Empty means all.
    type: list
    elements: str
    default: []
  results:
    description: Files or patterns of results of C(check_cluster). Empty means those in O(output_directory).
    type: list
    elements: str
    default: []
  output_directory:
    description: Directory with a C(check.json) in the subdirectory of each cluster.
    type: str
    default: ""
  kubectl:
    description: Name or path of C(kubectl).
    type: str
    default: kubectl
  timeout:
    description: Seconds to wait for a response.
    type: float
    default: 10
  certificate_days:
    description: Minimum days until a certificate expires.
    type: float
    default: 30
  support_days:
    description: Minimum days until a version reaches end of life.
    type: float
    default: 60
  end_of_life:
    description: End-of-life dates by distribution and minor version.
    type: dict
    default: {}
  columns:
    description: JMESPath expressions by column title.
    type: dict
    default: {}
  fail_on:
    description: The status from which a cluster is in RV(due).
    type: str
    choices: [never, warning, error]
    default: error
  dest:
    description: File for the result as JSON.
    type: str
    default: ""
  report:
    description: File for the HTML page.
    type: str
    default: ""
  metrics:
    description: File for the node exporter's textfile collector.
    type: str
    default: ""
extends_documentation_fragment:
  - kubeops.cluster.attributes.action
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
due:
  description: Names of the clusters that reach O(fail_on).
  returned: success
  type: list
  elements: str
"""
