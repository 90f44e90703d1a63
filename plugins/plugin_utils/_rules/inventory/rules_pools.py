# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the kubelet settings and extra runtimes of groups and hosts (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from ....module_utils._core.finding import ERROR, WARNING, Finding, shown
from ....module_utils._host.runtime import handlers
from ..._inventory.live_settings import EXTRA, KUBELET
from ..._inventory.model import Inventory, Surroundings, each_value
from ..._inventory.schema import CONTROL_PLANE, NODE_KUBELET, NODE_RUNTIMES, WORKERS
from . import rules_components, rules_health, rules_overlays, rules_sizes, rules_variables

RULE = "variables.node_kubelet"
KIND = "KubeletConfiguration"
# Fields that other components depend on, and the variables that set them.
SET_BY = {
    "clusterDomain": "kubeops_dns_domain",
    "cgroupDriver": "kubeops_cgroup_driver",
    "containerRuntimeEndpoint": "kubeops_container_runtime",
}
OF_KUBELET = (
    *(rules_overlays.overlays, rules_sizes.quantities, rules_health.unhealthy_settings),
    *(rules_variables.kubelet_overlay, rules_components.removed, rules_components.kubelet),
    *(rules_components.eviction, rules_components.max_pods),
)


def pools(inventory: Inventory, around: Surroundings) -> Iterator[Finding]:
    """The rules for the cluster's kubelet settings also hold for the merged settings of each pool."""
    if not inventory.is_given(NODE_KUBELET):
        return
    linux, windows = {*inventory.control_planes, *inventory.group(WORKERS)}, inventory.group("windows_workers")
    known = _of_kubelet(inventory, around)
    for owners, given in each_value(inventory, NODE_KUBELET):
        if not given or not isinstance(given, Mapping):
            continue
        if hosts := tuple(host for host in owners if host in windows):
            fix = "use windows_worker_kubelet_config for these hosts"
            yield Finding(RULE, WARNING, "has no effect on Windows workers", fix, hosts, NODE_KUBELET)
        if hosts := tuple(host for host in owners if host in linux):
            for name in (candidate for candidate in SET_BY if candidate in given):
                fix = f"remove it; {SET_BY[name]} sets it"
                yield Finding(RULE, ERROR, "cannot be set for single kubelets", fix, hosts, NODE_KUBELET, name)
            own = {name: value for name, value in given.items() if name not in SET_BY}
            found = _of_kubelet(_as_cluster(inventory, hosts[0], own), around)
            yield from (
                replace(finding, hosts=hosts, variable=NODE_KUBELET) for finding in found if finding not in known
            )


def _of_kubelet(inventory: Inventory, around: Surroundings) -> list[Finding]:
    return [finding for rule in OF_KUBELET for finding in rule(inventory, around) if finding.variable == KUBELET]


def _as_cluster(inventory: Inventory, host: str, own: Mapping[str, Any]) -> Inventory:
    """A cluster of one node, whose cluster-wide settings are those of this host."""
    shared = inventory.variables.get(inventory.nodes[0], {})
    extra = dict(shared[EXTRA]) if isinstance(shared.get(EXTRA), Mapping) else {}
    fields = patched(patched(shared.get(KUBELET), extra.pop(KIND, None) or {}), own)
    values = {**shared, **inventory.variables[host], KUBELET: fields, EXTRA: extra, NODE_KUBELET: None}
    return Inventory({CONTROL_PLANE: [host]}, {host: values})


def patched(base: Any, patch: Any) -> Any:
    """Apply a JSON merge patch (RFC 7386), as kubeadm does."""
    if not isinstance(patch, Mapping):
        return patch
    old = base if isinstance(base, Mapping) else {}
    merged = {**old, **{name: patched(old.get(name), value) for name, value in patch.items()}}
    return {name: value for name, value in merged.items() if value is not None}


def runtimes(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The entries of kubeops_node_runtimes. Windows workers and hosts that are not nodes ignore it."""
    if not inventory.is_given(NODE_RUNTIMES):
        return
    rule, linux = "variables.node_runtimes", {*inventory.control_planes, *inventory.group(WORKERS)}
    for owners, given in each_value(inventory, NODE_RUNTIMES):
        hosts = tuple(host for host in owners if host in linux)
        if not hosts or not given or not isinstance(given, (list, tuple)):
            continue
        try:
            handlers.parse(given)
        except ValueError as error:
            fix = "write a list such as [crun, {name: runsc, default: true}, {name: youki, path: /usr/bin/youki}]"
            yield Finding(rule, ERROR, str(error), fix, hosts, NODE_RUNTIMES, shown(given))
        if docker := tuple(host for host in hosts if inventory.value("kubeops_container_runtime", host) == "docker"):
            fix = "remove it for these hosts, or use containerd or CRI-O"
            yield Finding(rule, ERROR, "is not supported with Docker Engine", fix, docker, NODE_RUNTIMES, shown(given))


RULES = (pools, runtimes)
