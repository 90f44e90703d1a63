# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces a kubeops_version such as "1.37" with the release that the first play has looked up."""

from __future__ import annotations

DOCUMENTATION = r"""
name: use_exact_version
short_description: Replace a minor version in kubeops_version with the release of this run (internal)
version_added: 1.3.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Makes the release an extra variable until the next playbook starts. A fact would not outrank C(-e), and would not
    reach the hosts outside C(--limit).
  - It works only in a play's C(hosts), which Ansible evaluates in the process that holds the extra variables. It
    returns its input.
options:
  _input:
    description: The hosts of the play.
    type: raw
    required: true
"""

from collections.abc import Mapping
from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.extra_vars import override
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import raw
from jinja2 import pass_context


@pass_context
def use_exact_version(context: Mapping[str, Any], hosts: Any) -> Any:
    """Apply the rule; see DOCUMENTATION."""
    hostvars: Any = context.get("hostvars") or {}  # --syntax-check and --list-hosts have none
    results = (raw(hostvars, host).get("__inventory_version") for host in hostvars)
    if version := next((result.get("version") for result in results if result), None):
        override(hostvars, "kubeops_version", str(version))
    return hosts


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"use_exact_version": use_exact_version}
