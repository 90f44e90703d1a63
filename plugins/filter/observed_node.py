# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts of a node, without those that a cache kept from an earlier run."""

from __future__ import annotations

DOCUMENTATION = r"""
name: observed_node
short_description: Node facts that were gathered in this run (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Returns C(kubeops_node) of M(kubeops.cluster.node_facts) from a host's C(ansible_facts). Facts that a persistent
    fact cache kept from an earlier run are ignored, because the machine may have been rebuilt since.
options:
  _input:
    description: The host's C(ansible_facts).
    type: dict
    required: true
"""

from collections.abc import Mapping
from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import node


def observed_node(facts: Mapping[str, Any]) -> Mapping[str, Any]:
    """Apply the rule; see DOCUMENTATION."""
    return node(facts)


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"observed_node": observed_node}
