# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter environment_file."""

from __future__ import annotations

DOCUMENTATION = r"""
name: environment_file
short_description: Variables as a file for systemd's EnvironmentFile (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Values are quoted where necessary, so that systemd reads them back unchanged.
options:
  _input:
    description: The variables by name.
    type: dict
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Settings of a service
  kubeops.cluster.managed_files:
    files:
      - path: /etc/example.env
        content: "{{ {'OPTIONS': '--name \"a b\"'} | kubeops.cluster.environment_file }}"
        mode: "0600"
        secret: true
"""

RETURN = r"""
_value:
  description: One line for each variable, sorted by name.
  type: str
  sample: "OPTIONS=\"--name \\\"a b\\\"\"\n"
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.environment_file import environment_file


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"environment_file": environment_file}
