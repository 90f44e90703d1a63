# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings with which a component does not start, or that have a harmful side effect (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._core.finding import ERROR, WARNING, Finding
from ....module_utils._health.upgrade.settings import admission_plugin_names
from ....module_utils._kubeadm import document_fields, overlay
from ....module_utils._version.releases import OLDEST_MANAGED
from ....module_utils._version.removals import KNOWN, REMOVED_ADMISSION_PLUGINS
from ....module_utils._version.version import KubeVersion, Minor
from ..._inventory.kubespray.table import API_SERVER, CONFIGURED_PLUGINS, CONTROLLER_MANAGER
from ..._inventory.live_settings import ETCD_FLAGS, EXTRA, FEATURE_GATES, KUBE_PROXY, KUBELET
from ..._inventory.model import Inventory, Surroundings, as_int, networks_or_none
from ..._inventory.schema import NODE_KUBELET
from ..._inventory.suggestions import NODE_PREFIX
from . import kubelet_fields, old_gates
from .rules_network import may_have_own_pools
from .rules_overlays import is_older

FLAGS = {
    API_SERVER: "kube-apiserver",
    CONTROLLER_MANAGER: "kube-controller-manager",
    "kubeops_scheduler_extra_args": "kube-scheduler",
}
KUBELET_FLAGS = ("control_plane_kubelet_extra_args", "worker_kubelet_extra_args")
# Config.Validate in etcd's server/embed/config.go, in milliseconds.
ETCD_TIMING = {"heartbeat-interval": 100, "election-timeout": 1000}
HEARTBEATS, LONGEST_ELECTION = 5, 50000
# These take pod addresses from the Node's podCIDR, without its network, gateway and broadcast addresses.
FROM_POD_CIDR, UNUSABLE = ("flannel", "bridge", "cilium"), 3
OWN_PORTS = {2379: "etcd", 2380: "etcd", 10250: "kubelet", 10256: "kube-proxy"}


def removed(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Data about a release that is not final may be wrong, so it gives only a warning."""
    try:
        minor = KubeVersion.parse(inventory.value("kubeops_version")).line
    except ValueError:
        return  # another rule reports it
    certain = dict.fromkeys(_not_accepted(inventory, min(minor, KNOWN.known_up_to)))
    for variable, name, reason in {**certain, **dict.fromkeys(_not_accepted(inventory, minor))}:
        level = ERROR if (variable, name, reason) in certain else WARNING
        message = f"{reason}, so Kubernetes {minor} does not start with it"
        yield Finding("components.removed", level, message, f"remove {name}", variable=variable, value=name)


def _not_accepted(inventory: Inventory, minor: Minor) -> Iterator[tuple[str, str, str]]:
    """The variable, the gate or flag, and the reason."""
    for variable, gates in _gates(inventory):
        for name, value in gates.items() if isinstance(gates, Mapping) else ():
            reason = KNOWN.why_not_gate(str(name), str(value).lower() == "true", minor)
            if name in old_gates.REMOVED:
                reason = f"feature gate {name} was removed in {OLDEST_MANAGED} or earlier"
            yield from [(variable, str(name), reason)] if reason and minor >= OLDEST_MANAGED else []
    for variable, component in {**FLAGS, **dict.fromkeys(KUBELET_FLAGS, "kubelet")}.items():
        for name in dict.fromkeys(flag for host in inventory.nodes for flag in _of_host(inventory, variable, host)):
            reason = KNOWN.why_not_flag(component, str(name), minor)
            yield from [(variable, str(name), reason)] if reason else []
    for name in admission_plugin_names(inventory.mapping(API_SERVER)):
        if (since := REMOVED_ADMISSION_PLUGINS.get(name)) and since <= minor:
            yield API_SERVER, name, f"the admission plugin {name} was removed in {since}"


def _gates(inventory: Inventory) -> Iterator[tuple[str, Any]]:
    yield FEATURE_GATES, inventory.value(FEATURE_GATES)
    yield from ((variable, inventory.mapping(variable).get("featureGates")) for variable in (KUBELET, KUBE_PROXY))
    for variable in FLAGS:
        yield variable, dict(re.findall(r"(\w+) *= *(\w+)", str(inventory.mapping(variable).get("feature-gates"))))


def kubelet(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """A patch or a flag may supply what is missing. Then this is only a warning."""
    if inventory.nodes and all(_of_host(inventory, NODE_KUBELET, host) for host in inventory.nodes):
        return  # no kubelet has the cluster's settings alone; see rules_pools.py
    others = ("kubeops_patches", *KUBELET_FLAGS)
    elsewhere = any(map(inventory.is_given, others)) or "kubeletExtraArgs" in str(inventory.value(EXTRA))
    for message, fix in kubelet_fields.conflicts(_kubelet(inventory)):
        level = WARNING if elsewhere else ERROR
        yield Finding("components.kubelet", level, f"the kubelet does not start: {message}", fix, variable=KUBELET)


def eviction(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """evictionHard replaces all default thresholds."""
    lost = kubelet_fields.lost_thresholds(_kubelet(inventory))
    if lost:
        message = f"evictionHard turns off the default thresholds for {', '.join(lost)}"
        since = document_fields.SINCE["KubeletConfiguration", "mergeDefaultEvictionSettings"]
        old = is_older(inventory.value("kubeops_version"), since)
        fix = f"{'' if old else 'add mergeDefaultEvictionSettings: true, or '}list these signals too"
        yield Finding("components.eviction", WARNING, message, fix, variable=KUBELET)


def max_pods(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The scheduler does not count addresses, so further pods are placed on the node and never start."""
    flags, pods = inventory.mapping(CONTROLLER_MANAGER), as_int(_kubelet(inventory).get("maxPods"), 110)
    if inventory.value("kubeops_cni") not in FROM_POD_CIDR or may_have_own_pools(inventory):
        return
    for network in networks_or_none(inventory.value("kubeops_pod_subnet")):
        flag = f"node-cidr-mask-size-ipv{network.version}"
        prefix = as_int(flags.get(flag, flags.get("node-cidr-mask-size")), NODE_PREFIX[network.version])
        addresses = 2 ** min(max(network.max_prefixlen - prefix, 2), 32) - UNUSABLE
        if pods > addresses:
            message = (
                f"maxPods is {pods}, but a node's /{prefix} has {addresses} pod addresses; further pods never start"
            )
            wider = network.max_prefixlen - (pods + UNUSABLE - 1).bit_length()
            fix = (
                f"set maxPods to {addresses} or less, or set {flag}: {wider} in {CONTROLLER_MANAGER}; existing nodes "
                "get that from migrate_cluster"
            )
            yield Finding("components.max_pods", WARNING, message, fix, variable=KUBELET)


def etcd_timing(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """etcd compares the two flags, also if one has its default."""
    given = {name: str(inventory.mapping(ETCD_FLAGS).get(name, usual)) for name, usual in ETCD_TIMING.items()}
    wrong = [name for name, text in given.items() if not (text.isdecimal() and int(text))]
    heartbeat, election = (as_int(text, 0) for text in given.values())
    if wrong:
        message, fix = f"{wrong[0]} must be a number of milliseconds", f"write {wrong[0]}: {ETCD_TIMING[wrong[0]]}"
    elif HEARTBEATS * heartbeat > LONGEST_ELECTION:
        message, fix = "heartbeat-interval is too long", f"write heartbeat-interval: {LONGEST_ELECTION // HEARTBEATS}"
    elif not HEARTBEATS * heartbeat <= election <= LONGEST_ELECTION:
        message = f"election-timeout is {election}, but must be from {HEARTBEATS} heartbeats to {LONGEST_ELECTION}"
        fix = f"write election-timeout: {min(10 * heartbeat, LONGEST_ELECTION)}"
    else:
        return
    yield Finding("components.etcd", ERROR, f"etcd does not start: {message}", fix, variable=ETCD_FLAGS)


def node_ports(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """kube-proxy takes a NodePort on every node, whatever listens there."""
    given = str(inventory.mapping(API_SERVER).get("service-node-port-range", ""))
    found = re.fullmatch(r"(\d+)([-+])(\d+)", given.strip())
    if not found:
        return
    first, last = int(found[1]), int(found[3])
    if found[2] == "+":
        last += first
    ports = {**OWN_PORTS, as_int(inventory.value("kubeops_api_port"), 6443): "API server"}
    ports.setdefault((inventory.endpoint() or ("", 2379))[1], "endpoint")
    covered = [f"{port} ({purpose})" for port, purpose in sorted(ports.items()) if first <= port <= last]
    if covered:
        message = (
            f"includes the cluster's own ports {', '.join(covered)}; a Service that gets one takes it on every node"
        )
        fix = f"use a range without them, such as {max(ports) + 1000}-32767" if max(ports) < 30000 else "leave them out"
        value = f"service-node-port-range: {given}"
        yield Finding("components.node_ports", WARNING, message, fix, variable=API_SERVER, value=value)


def admission_plugins(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Only a warning, because a running cluster, a patch or an overlay may have the file."""
    flags = inventory.mapping(API_SERVER)
    enabled = re.findall(r"\w+", str(flags.get("enable-admission-plugins")))
    configured = CONFIGURED_PLUGINS[:1] if inventory.value("kubeops_hardening") == "cis" else ()
    for name in () if "admission-control-config-file" in flags else CONFIGURED_PLUGINS:
        if name in enabled and name not in configured:
            message = f"the API server does not start with the plugin {name} and no admission-control-config-file"
            fix = "remove the plugin, or add its configuration as in docs/coming_from_kubespray.md"
            yield Finding("components.admission", WARNING, message, fix, variable=API_SERVER)


def _kubelet(inventory: Inventory) -> Mapping[str, Any]:
    """The fields with their own types. Another rule reports those that have none."""
    extra = inventory.mapping(EXTRA).get("KubeletConfiguration")
    given = overlay.laid_over(inventory.mapping(KUBELET), extra if isinstance(extra, Mapping) else {})
    return {
        name: value for name, value in overlay.read("KubeletConfiguration", given).fields.items() if value is not None
    }


def _of_host(inventory: Inventory, name: str, host: str) -> Mapping[str, Any]:
    value = inventory.variables.get(host, {}).get(name)
    return value if isinstance(value, Mapping) else {}


RULES = (removed, kubelet, eviction, max_pods, etcd_timing, node_ports, admission_plugins)
