# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Host pattern of the groups that an inventory has."""

from __future__ import annotations

DOCUMENTATION = r"""
name: group_pattern
short_description: Host pattern of the groups that have hosts (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Use it in a play's C(hosts), so that Ansible does not warn about optional groups that the inventory lacks.
  - It also speeds up the run. Ansible evaluates C(hosts) in its main process, which then loads all filters of this
    collection once. Otherwise each worker process would load them again for every task and host.
positional: groups
options:
  _input:
    description: Names of groups.
    type: list
    elements: str
    required: true
  groups:
    description: Ansible's C(groups).
    type: dict
    required: true
"""

from collections.abc import Mapping, Sequence
from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import LEFT_ALONE


def group_pattern(names: Sequence[str], groups: Mapping[str, Sequence[str]]) -> str:
    """Apply the rule; see DOCUMENTATION."""
    left = [f"!{LEFT_ALONE}"] if "windows_workers" in names and groups.get(LEFT_ALONE) else []
    return ":".join([*([name for name in names if groups.get(name)] or names), *left])


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"group_pattern": group_pattern}
