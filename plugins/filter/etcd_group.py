# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter that returns the inventory group that runs etcd."""

from __future__ import annotations

DOCUMENTATION = r"""
name: etcd_group
short_description: Name of the inventory group that runs etcd (internal)
version_added: 1.0.0
description:
  - Returns C(etcd) if that group has hosts, and C(control_plane) otherwise.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  _input:
    description: Ansible's variable C(groups).
    type: dict
    required: true
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.etcd_group import etcd_group


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"etcd_group": etcd_group}
