# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts strings given with -e to the types that the variables expect."""

from __future__ import annotations

DOCUMENTATION = r"""
name: read_extra_vars
short_description: Convert extra variables from strings to the types that the collection expects (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - The command line and AWX surveys pass only strings. For all variables of this collection, this filter converts
    C(a,b), JSON, or one item per line to a list, C(a=b) or JSON to a mapping, and strings to numbers and booleans.
  - It works only in a play's C(hosts), which Ansible evaluates in the process that holds the extra variables. It
    returns its input. All playbooks of this collection start with it.
options:
  _input:
    description: The hosts of the play.
    type: raw
    required: true
  windows:
    description: Whether the inventory has Windows workers. Only for the collection's own playbooks.
    type: bool
    default: false
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.extra_vars import (
    convert_extra_vars,
    demote_become,
)


def read_extra_vars(hosts: Any, windows: bool = False) -> Any:
    """Apply the rule; see DOCUMENTATION."""
    convert_extra_vars()
    if windows:
        demote_become()
    return hosts


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"read_extra_vars": read_extra_vars}
