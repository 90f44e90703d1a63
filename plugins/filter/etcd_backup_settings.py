# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter that validates and converts the backup timer's settings."""

from __future__ import annotations

DOCUMENTATION = r"""
name: etcd_backup_settings
short_description: Validate and convert the settings of the etcd backup timer (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Converts C(retention) and C(targets) to the types that M(kubeops.cluster.etcd_ship) uses, adds defaults, and fails
    if they are invalid. The timer needs this, because values from templates or C(-e) are strings.
  - Paths are not expanded, because they refer to the node.
options:
  _input:
    description: The settings. Other keys stay as they are.
    type: dict
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show the converted settings
  ansible.builtin.debug:
    msg: "{{ {'retention': {'hourly': {'count': '7'}}, 'targets': []} | kubeops.cluster.etcd_backup_settings }}"
"""

RETURN = r"""
_value:
  description: The settings.
  type: dict
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.etcd_backup_settings import (
    etcd_backup_settings,
)


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"etcd_backup_settings": etcd_backup_settings}
