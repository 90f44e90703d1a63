# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All rules that need only the inventory (pure)."""

from __future__ import annotations

from ....module_utils._core.finding import Finding
from ..._inventory.model import Inventory, Surroundings
from ..._inventory.schema import BY_NAME, NODE_KUBELET
from . import (
    rules_api_server_files,
    rules_components,
    rules_dns,
    rules_groups,
    rules_health,
    rules_kubeadm,
    rules_network,
    rules_no_effect,
    rules_node_flags,
    rules_overlays,
    rules_patches,
    rules_pem,
    rules_pod_network,
    rules_pools,
    rules_services,
    rules_sizes,
    rules_sources,
    rules_transport,
    rules_variables,
    rules_version,
    rules_windows,
)

RULES = (
    *rules_groups.RULES,
    *rules_version.RULES,
    *rules_variables.RULES,
    *rules_network.RULES,
    *rules_services.RULES,
    *rules_pod_network.RULES,
    *rules_dns.RULES,
    *rules_transport.RULES,
    *rules_health.RULES,
    *rules_kubeadm.RULES,
    *rules_sizes.RULES,
    *rules_sources.RULES,
    *rules_overlays.RULES,
    *rules_node_flags.RULES,
    *rules_pem.RULES,
    *rules_patches.RULES,
    *rules_windows.RULES,
    *rules_api_server_files.RULES,
    *rules_components.RULES,
    *rules_pools.RULES,
    *rules_no_effect.RULES,
)


def check(inventory: Inventory, around: Surroundings) -> list[Finding]:
    """Every finding of every rule."""
    return [finding for rule in RULES for finding in rule(inventory, around)]


def left_to_the_cluster(inventory: Inventory, finding: Finding) -> bool:
    """Whether the finding concerns only unset variables, for which a running cluster may supply other values."""
    if (finding.rule, finding.variable) == ("components.kubelet", NODE_KUBELET):
        return not inventory.is_given("kubeops_kubelet_config")
    about = {finding.variable, *finding.related} & {*BY_NAME}
    return bool(about) and not any(BY_NAME[name].required or inventory.is_given(name) for name in about)
