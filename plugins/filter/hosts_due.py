# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts of a play that have something to do."""

from __future__ import annotations

DOCUMENTATION = r"""
name: hosts_due
short_description: Hosts that have planned changes (internal)
version_added: 1.0.0
description:
  - For C(hosts) of a play that follows M(kubeops.cluster.cluster_plan) in the same run.
  - Without a plan, it returns all hosts of the groups. If the play sets C(kubeops_joining), only those hosts are
    returned. If it sets C(playbook_skipped) to V(true), none are.
author:
  - kubeops.cluster contributors (@kubeops)
positional: which
options:
  _input:
    description: Names of groups.
    type: list
    elements: str
    required: true
  which:
    description:
      - V(if_host_changes) selects the hosts with planned changes.
      - V(if_host_setup_changes) selects those of them whose kernel, container runtime, packages or load balancer may
        have to change.
      - V(if_anything_changes) selects all hosts if the plan has any change.
      - V(always) selects all hosts.
      - V(existing_load_balancers) and V(formerly_single_node) select existing hosts that must be updated when a control
        plane node joins.
      - V(without_routes) selects the existing nodes that need static routes to nodes that join.
      - V(with_address_filter) selects the existing nodes whose kubelets must admit nodes that join.
      - V(with_local_load_balancer) is like V(if_host_changes) if every node has its own load balancer, and otherwise
        selects no host.
      - V(if_host_has_values_to_keep) selects the hosts for which M(kubeops.cluster.live_settings) found values to keep.
    type: str
    choices:
      - if_host_changes
      - if_host_setup_changes
      - if_anything_changes
      - always
      - existing_load_balancers
      - formerly_single_node
      - without_routes
      - with_address_filter
      - with_local_load_balancer
      - if_host_has_values_to_keep
    required: true
"""

from collections.abc import Mapping, Sequence
from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import LEFT_ALONE
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import live, raw
from jinja2 import pass_context

PLAN = "__cluster_plan"
# The keys of the plan for the selections of existing hosts, which need not be among those that join.
EXISTING = {
    "existing_load_balancers": "balancers",
    "formerly_single_node": "alone",
    "without_routes": "routes",
    "with_address_filter": "filters",
}


@pass_context
def hosts_due(context: Mapping[str, Any], names: Sequence[str], which: str) -> list[str]:
    """Apply the plan; see DOCUMENTATION."""
    if context.get("playbook_skipped") or (which == "with_local_load_balancer" and load_balancer(context) != "local"):
        return []
    groups, chosen = context["groups"], context.get("kubeops_joining")
    members = dict.fromkeys(host for name in names for host in groups.get(name) or ())
    left = groups.get(LEFT_ALONE) or ()
    hosts = [host for host in members if host not in left and (chosen is None or host in chosen)]
    hostvars = context.get("hostvars") or {}  # --syntax-check and --list-hosts have none
    if which == "if_host_has_values_to_keep":
        known = (host for host in hosts if host in hostvars)
        return [host for host in known if host in live(raw(hostvars, host)).get("kept", ())]
    plan = {} if which == "always" else planned(hosts, hostvars)
    if which in EXISTING:
        return list(plan.get(EXISTING[which], ()))
    if not plan:
        return hosts
    if which == "if_anything_changes":
        return hosts if plan["whole"] else []
    due = set(plan["setup" if which == "if_host_setup_changes" else "due"])
    return [host for host in hosts if host in due]


def load_balancer(context: Mapping[str, Any]) -> Any:
    """kubeops_load_balancer. While Ansible selects a play's hosts, inventory variables are only in hostvars."""
    name, hostvars = "kubeops_load_balancer", context.get("hostvars") or {}
    first = [host for host in context["groups"].get("control_plane") or () if host in hostvars][:1]
    return next((hostvars[host][name] for host in first if name in hostvars[host]), context.get(name))


def planned(hosts: Sequence[str], hostvars: Mapping[str, Any]) -> Mapping[str, Any]:
    """The plan that the first of the hosts has; empty without any."""
    found = (raw(hostvars, host).get(PLAN) for host in hosts if host in hostvars)
    return next((plan for plan in found if plan), {})


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"hosts_due": hosts_due}
