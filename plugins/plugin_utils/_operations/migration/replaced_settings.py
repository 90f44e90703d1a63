# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Accounts for the settings of flannel and of Calico's IP pools: each is carried over, named, or refused."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from ipaddress import ip_network
from typing import Any

from ....module_utils._core.finding import ERROR, WARNING, Finding, some
from ....module_utils._operations.migration import calico_pools, flannel, flannel_settings
from ....module_utils._operations.migration.flannel_settings import INTERFACE, PLAIN_BACKENDS, TYPE, UNKNOWN
from ....module_utils._operations.migration.network_cluster import State
from ....module_utils._operations.migration.network_model import CALICO, FLANNEL, Entry
from ..._run.host import Host
from ..create import cluster

CLUSTER = ("cluster",)
POOL_GUIDE = "https://docs.tigera.io/calico/latest/networking/ipam/migrate-pools"
# What an IP pool has if it lacks the field, apart from false and empty values.
POOL_DEFAULTS = {
    "ipipMode": "Never", "vxlanMode": "Never", "assignmentMode": "Automatic", "allowedUses": ["Workload", "Tunnel"],
    "namespaceSelector": calico_pools.ALL,
}  # fmt: skip
# These change only how traffic is carried. Any other field may decide who gets an address, or where it is visible.
POOL_TRANSPORT = ("ipipMode", "vxlanMode", "blockSize")


def findings(host: Host, state: State, entry: Entry) -> Iterator[Finding]:
    """What the migration would lose."""
    if entry["old"]["plugin"] == FLANNEL:
        yield from _flannel(host, state, entry["new"]["plugin"])
    elif entry["old"]["plugin"] == CALICO:
        yield from _pools(host, state, entry)


def loss(host: Host, rule: str, message: str, fix: str) -> Finding:
    """An error until the user has given a reason for this very rule."""
    if reason := (host.get("plan_upgrade_skip") or {}).get(rule):
        return Finding(rule, WARNING, message, f"none needed: you have accepted it ({reason})", CLUSTER)
    return Finding(
        rule, ERROR, message, f"{fix}. To accept the loss, set plan_upgrade_skip: {{{rule}: REASON}}", CLUSTER
    )


def _flannel(host: Host, state: State, plugin: str) -> Iterator[Finding]:
    live = state["flannel_settings"]
    moved = [name for name, node in state["nodes"].items() if set(node["tunnel_ends"]) - set(node["addresses"])]
    wanted = _of_manifest(host) if plugin == FLANNEL and (live or moved) else {}
    lost = {name: value for name, value in live.items() if wanted.get(name) != value}
    successor = "the inventory's manifest" if plugin == FLANNEL else plugin.capitalize()
    keep = "set cni_manifest to a manifest that has it" if plugin == FLANNEL else "set kubeops_cni back to flannel"
    if lost.get(TYPE, "vxlan") not in PLAIN_BACKENDS:
        backend = lost.pop(TYPE)
        found = "flannel's backend could not be read" if backend == UNKNOWN else f"flannel has the backend {backend}"
        message = f"{found}. With {successor}, traffic between pods on different nodes is not encrypted"
        yield loss(host, "migration.encryption", message, keep)
    chosen = [name for name in INTERFACE if lost.pop(name, None) is not None]
    if moved and (chosen or plugin != FLANNEL or (wanted.keys() - live.keys()) & set(INTERFACE)):
        message = (
            f"flannel sends pod traffic to other addresses than the node IPs of {some(moved)}. With {successor}, it "
            "leaves that network, which may be a private one or a VPN"
        )
        fix = "make those addresses the node IPs first (kubeops_node_ip)"
        detected = Finding("migration.settings", WARNING, message, fix, CLUSTER)
        yield loss(host, "migration.interface", message, fix) if chosen else detected
    if lost:
        message = f"these settings of flannel are not carried over to {successor}: {flannel_settings.listed(lost)}"
        fix = f"check that nothing depends on them; otherwise, {keep}"
        yield Finding("migration.settings", WARNING, message, fix, CLUSTER)


def _of_manifest(host: Host) -> dict[str, str]:
    """The run applies it after the last node."""
    manifest = cluster.pod_network(host)
    items = json.loads(manifest["content"])["items"] if manifest else []
    data: dict[str, str] = next((item["data"] for item in items if item["metadata"]["name"] == flannel.CONFIG), {})
    agents = (item for item in items if item["kind"] == "DaemonSet" and item["metadata"]["name"] == "kube-flannel-ds")
    return next((flannel_settings.unusual(item, data) for item in agents), {})


def _pools(host: Host, state: State, entry: Entry) -> Iterator[Finding]:
    old = entry["old"]["subnets"]
    for subnet in (subnet for subnet in entry["new"]["subnets"] if subnet not in old):
        family = [pool for pool in state["pools"] if (":" in pool["cidr"]) == (":" in subnet)]
        own = [pool for pool in family if any(ip_network(pool["cidr"]).overlaps(ip_network(cidr)) for cidr in old)]
        others = some(
            [pool["cidr"] for pool in family if pool not in own and calico_pools.serves_pods(pool)] or ["none"]
        )
        model = calico_pools.model(own, old, subnet)
        if model is None:
            message = f"no IP pool in kubeadm's pod subnet {','.join(old)} gives out addresses; pools in use: {others}"
            fix = f"set kubeops_pod_subnet back. To change it, first move the pods to a pool in it: {POOL_GUIDE}"
            yield Finding("migration.calico", ERROR, message, fix, CLUSTER)
            continue
        if others != "none":
            message = f"IP pools outside the pod subnet stay, and pods still get addresses from them: {others}"
            yield Finding("migration.settings", WARNING, message, "disable those that pods should not use", CLUSTER)
        block = model.get("blockSize") or (122 if ":" in subnet else 26)
        for cidr in entry["added_pools"]:
            if (":" in cidr) == (":" in subnet) and ip_network(cidr).prefixlen > block:
                message = f"the new IP pool {cidr} is smaller than a block of /{block}"
                yield Finding("migration.calico", ERROR, message, "choose a larger pod subnet", CLUSTER)
        for pool in own:
            if not pool.get("disabled"):
                yield from _differences(host, pool, model, retired=pool["cidr"] in entry["retired_pools"])


def _differences(host: Host, pool: Mapping[str, Any], model: Mapping[str, Any], *, retired: bool) -> Iterator[Finding]:
    """A new pool is a copy of the model, with fields that are unknown here too."""
    fields = sorted({*pool, *model} - {"cidr", "nodeSelector"})
    lost = [
        name for name in fields if len({str(spec.get(name) or POOL_DEFAULTS.get(name)) for spec in (pool, model)}) > 1
    ]
    message = f"new IP pools get the settings of {model['cidr']}; {pool['cidr']} differs in {', '.join(lost)}"
    if retired and set(lost) - set(POOL_TRANSPORT):
        yield loss(host, "migration.pool_settings", f"{message}, and is deleted", "give both pools the same settings")
    elif lost:
        yield Finding("migration.settings", WARNING, message, "check that these settings suit all pods", CLUSTER)
