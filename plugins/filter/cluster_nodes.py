# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts of a group as members of the cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
name: cluster_nodes
short_description: Node names and addresses of inventory hosts (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Applies the defaults of C(kubeops_node_name) (the inventory name in lower case) and C(kubeops_node_ip)
    (C(ansible_host), else the inventory name). Needs no facts, so hosts outside C(--limit) are there too.
positional: hostvars
extends_documentation_fragment: kubeops.cluster.inventory.hosts
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.cluster_nodes import cluster_nodes


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"cluster_nodes": cluster_nodes}
