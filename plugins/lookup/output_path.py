# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lookup of a file's path below kubeops_output_directory."""

from __future__ import annotations

DOCUMENTATION = r"""
name: output_path
short_description: Path of a cluster's output file on the controller (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - If C(kubeops_output_directory) is set, the file is below it, in a directory with the name of the cluster.
options:
  _terms:
    description: The file's name.
    type: list
    elements: str
    required: true
  default:
    description: What to return if C(kubeops_output_directory) is not set. C(~) is the home directory.
    type: str
    default: ''
"""

from pathlib import Path
from typing import Any

from ansible.plugins.lookup import LookupBase

from ..plugin_utils._run.output_path import VARIABLE, output_path

NAMES = (VARIABLE, "kubeops_cluster_name")


class LookupModule(LookupBase):
    """Reads two variables."""

    def run(self, terms: list[str], variables: Any = None, **kwargs: Any) -> list[str]:
        """Return the paths."""
        self.set_options(var_options=variables, direct=kwargs)
        given = {name: self._templar.template(variables[name]) for name in NAMES if name in variables}
        default = self.get_option("default")
        default = str(Path(default).expanduser()) if default else ""
        return [output_path(given, term) or default for term in terms]
