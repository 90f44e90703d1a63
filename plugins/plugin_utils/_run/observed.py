# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What this run has observed. Cached facts may describe a machine that has since been rebuilt."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Final

from .._ansible import variables
from .runs import this_run

if TYPE_CHECKING:
    from ...module_utils._core.live_model import LiveSettings
    from ...module_utils._core.node_model import NodeFacts

FACT = "kubeops_node"
RUN: Final = "run"
# The role preflight registers these once, for the whole run: the live cluster's settings, and the checked inventory.
LIVE, INVENTORY = "__preflight_live", "__preflight_inventory"
# What the first play has read on a control plane node, if the playbook changes the cluster.
FIRST_PROBE = "__inventory_probe"
# add_nodes asks a control plane for the Nodes before preflight runs.
NODES = "__registered_nodes"
# The workers that an upgrade, patch or migration has found to be down.
DOWN = "__plan_upgrade_down"
# Its last check of the nodes, which has the workers that have died since.
READINESS = "__rolling_update_readiness"
# The workers that an earlier run has left cordoned, and whose pod network still does not work.
OFFLINE = "__rolling_update_offline"
# Its latest plan.
PLAN = "plan_upgrade_result"
# The result of cni_bridge on each existing node in add_nodes.
ROUTES = "__cni_routes"
# What a diagnosis has found on a host.
EVIDENCE = "__diagnose_cluster_evidence"
# How the test pods of a diagnosis have started.
TEST_PODS = "__diagnose_cluster_pods"
# How the objects of a failing pod network differ from its manifest.
NETWORK_OBJECTS = "__diagnose_cluster_network"


def stamped(facts: NodeFacts) -> NodeFacts:
    """The node's facts, marked with the run that gathered them."""
    return {**facts, RUN: this_run()}


def raw(hostvars: Mapping[str, Any], host: str) -> Mapping[str, Any]:
    """A host's untemplated variables, for facts and results. These contain no templates, and templating is slow."""
    return variables.untemplated(hostvars, host)


def live(task_vars: Mapping[str, Any]) -> LiveSettings:
    """The result of the module live_settings; empty if the run has not read them."""
    found: LiveSettings | None = task_vars.get(LIVE)
    return found or {}


def dead(task_vars: Mapping[str, Any]) -> list[str]:
    """The workers that have died during an upgrade, patch or migration. Each stays in the play until its turn."""
    return list((task_vars.get(READINESS) or {}).get("dead") or ())


def down(task_vars: Mapping[str, Any]) -> list[str]:
    """All workers that such a run goes on without. A migration keeps those that are not Ready, but reachable."""
    found = (task_vars.get(DOWN) or {}).get("hosts", ())
    return [*(name for name in found if name not in task_vars["ansible_play_hosts"]), *dead(task_vars)]


def node(facts: Mapping[str, Any] | None) -> NodeFacts:
    """Return kubeops_node from a host's ansible_facts if this run gathered it, or else an empty mapping."""
    found: NodeFacts | None = (facts or {}).get(FACT)
    return found if found and found.get(RUN) == this_run() else {}
