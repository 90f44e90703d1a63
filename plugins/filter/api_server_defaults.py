# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Flags that API servers of new clusters get."""

from __future__ import annotations

DOCUMENTATION = r"""
name: api_server_defaults
short_description: Default API server flags for a new cluster (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - With these flags, an API server ends its watches and shuts down within seconds. Without them, every restart waits
    for open watches until the kubelet kills the server after 30 seconds.
  - An existing cluster keeps its current flags, because changing them would restart its API servers.
positional: hostvars
options:
  _input:
    description: The control plane hosts.
    type: list
    elements: str
    required: true
  hostvars:
    description: Ansible's C(hostvars), with the facts of M(kubeops.cluster.node_facts) where they were read.
    type: dict
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show the default flags
  ansible.builtin.debug:
    msg: "{{ groups['control_plane'] | kubeops.cluster.api_server_defaults(hostvars) }}"
"""

RETURN = r"""
_value:
  description: Values by flag without dashes.
  type: dict
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.api_server_defaults import (
    api_server_defaults,
)


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"api_server_defaults": api_server_defaults}
