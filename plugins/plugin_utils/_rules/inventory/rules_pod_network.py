# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the pod network and its manifest, which the role cni reads only late in cluster creation (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ....module_utils._core.finding import ERROR, Finding
from ....module_utils._core.ip import as_address
from ....module_utils._network.cni import vxlan
from ....module_utils._network.proxy_mode import MODES as PROXY_MODES
from ..._inventory.model import Inventory, Surroundings, as_int, networks_or_none

PUBLISHED = ("flannel", "calico")
MANIFEST_PLUGINS = (*PUBLISHED, "cilium", "manifest")
BUNDLE = "bundle:"
# By whether pods use IPv6 (RFC 791, RFC 8200).
MIN_MTU, MAX_MTU = {False: 576, True: 1280}, 65535
AS_NUMBER = "use a whole number from 1 to 4294967295"
PEER = "list each peer once, with address (an IP address), as_number (a whole number) and optionally node_selector"
WITHOUT_WINDOWS = {
    "calico": "on Windows nodes Calico needs the Tigera operator, but this collection installs it without the operator",
    "cilium": "Cilium has no agent for Windows",
    "bridge": "its CNI plugins and routes work only on Linux",
}
# flannel refuses to start on Windows with other settings: pkg/backend/vxlan/vxlan_windows.go
OTHER_VXLAN = "Windows nodes cannot use flannel's default VXLAN ID (VNI) and port; they need network 4096 and port 4789"
CHANGE_VXLAN = (
    "set it to windows. On a running cluster, use a maintenance window: pods on different nodes cannot reach each "
    "other until flannel has restarted on all nodes, and firewalls between nodes must allow 4789/udp"
)


def named_manifest(inventory: Inventory, around: Surroundings) -> Iterator[Finding]:
    """cni_manifest must be an existing file, or a URL with a checksum."""
    source = _role_variable(inventory, "cni_manifest")
    if inventory.value("kubeops_cni") not in MANIFEST_PLUGINS or not source or source.startswith(BUNDLE):
        return
    if "://" in source:
        if not _role_variable(inventory, "cni_manifest_sha256"):
            fix = "set cni_manifest_sha256 to the SHA-256 of the file as published"
            yield _finding("network.manifest_checksum", "is a URL without a checksum", fix, "cni_manifest", source)
    elif not around.exists(source):
        fix = "correct the path, or create the file"
        yield _finding("network.manifest_missing", "no such file on the controller", fix, "cni_manifest", source)


def some_manifest(inventory: Inventory, around: Surroundings) -> Iterator[Finding]:
    """A manifest must be available: upstream at a pinned version, in the bundle, or in cni_manifest."""
    plugin = str(inventory.value("kubeops_cni"))
    if plugin not in MANIFEST_PLUGINS or plugin == "cilium" or _role_variable(inventory, "cni_manifest"):
        return
    if inventory.value("kubeops_package_source") != "bundle":
        if plugin not in PUBLISHED:
            message = "needs a manifest, and the collection has no default for it"
            yield _finding(
                "network.manifest_needed", message, "set cni_manifest to your manifest", "kubeops_cni", plugin
            )
        return
    if not isinstance(around.bundle, Mapping):
        return
    has = [str(entry["name"]) for entry in around.bundle.get("files", ()) if entry.get("kind") == "manifest"]
    if plugin not in has:
        add = "bundle_cni: [{}]" if plugin in PUBLISHED else "bundle_manifests: [{{name: {}, version, url, sha256}}]"
        yield _finding(
            "bundle.network",
            f"the bundle {inventory.value('kubeops_bundle')} lacks its manifest; it has {', '.join(has) or 'none'}",
            f"add it with build_bundle.yml ({add.format(plugin)}), or set cni_manifest",
            "kubeops_cni",
            plugin,
        )


def calico_family(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """calico-node needs an IPv4 pool, and exits on a node that lacks an address in the family of one of its pools."""
    families = {network.version for network in networks_or_none(inventory.value("kubeops_pod_subnet"))}
    if inventory.value("kubeops_cni") != "calico" or 6 not in families:
        return
    if 4 not in families:
        fix = "add an IPv4 subnet, or set kubeops_cni to manifest and cni_manifest to a Calico manifest for IPv6"
        message = f"needs IPv4 or dual-stack, but kubeops_pod_subnet is {inventory.value('kubeops_pod_subnet')}"
        yield _finding("network.calico_family", message, fix, "kubeops_cni", "calico")
        return
    lacking = tuple(
        host
        for host in inventory.nodes
        if {address.version for address in map(as_address, inventory.node_ips(host)) if address} != families
    )
    if lacking:
        message = "needs an IPv4 and an IPv6 address for dual-stack Calico"
        fix = "list both addresses of the node in kubeops_node_ip, separated by a comma"
        yield Finding("network.calico_family", ERROR, message, fix, lacking, "kubeops_node_ip")


def calico_settings(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Calico's CRDs accept almost any value, and Calico then ignores an invalid object."""
    if inventory.value("kubeops_cni") != "calico":
        return
    least = MIN_MTU[":" in str(inventory.value("kubeops_pod_subnet"))]
    mtu, name = as_int(inventory.value("kubeops_calico_mtu"), 0), "kubeops_calico_as_number"
    if mtu and not least <= mtu <= MAX_MTU:
        fix = f"use a value from {least} to {MAX_MTU}, or 0 to detect the MTU"
        yield _finding("network.calico_settings", "is not a valid MTU", fix, "kubeops_calico_mtu", str(mtu))
    if not _is_as_number(inventory.value(name)):
        yield _finding("network.calico_settings", "is not an AS number", AS_NUMBER, name, str(inventory.value(name)))
    peers = inventory.value("kubeops_calico_bgp_peers")
    seen: set[tuple[object, str]] = set()
    for peer in peers if isinstance(peers, list) else ():
        problem = _peer_problem(peer)
        if not problem:
            identity = (as_address(peer["address"]), peer.get("node_selector") or "")
            problem = "lists a peer twice" if identity in seen else ""
            seen.add(identity)
        if problem:
            yield _finding("network.calico_settings", problem, PEER, "kubeops_calico_bgp_peers", str(peer))


def _is_as_number(value: object) -> bool:
    return str(value).isdecimal() and 0 < int(str(value)) < 2**32


def _peer_problem(peer: object) -> str:
    if not isinstance(peer, Mapping):
        return "has an entry that is not a mapping"
    if unknown := sorted(map(str, set(peer) - {"address", "as_number", "node_selector"})):
        return f"has an entry with unknown keys: {', '.join(unknown)}"
    if not isinstance(peer.get("address"), str) or as_address(peer["address"]) is None:
        return "has an entry without a valid IP address"
    if not _is_as_number(peer.get("as_number")):
        return "has an entry without a valid AS number"
    return "" if isinstance(peer.get("node_selector") or "", str) else "has a node_selector that is not a string"


def proxy_mode(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """kubeadm stores any mode, and kube-proxy then exits on every node."""
    given = inventory.value("kubeops_kube_proxy_config")
    mode = given.get("mode") if isinstance(given, Mapping) else None
    if mode and mode not in PROXY_MODES:
        fix = f"change the mode to {', '.join(PROXY_MODES[:-1])} or {PROXY_MODES[-1]}"
        yield _finding("network.proxy_mode", "has an unknown mode", fix, "kubeops_kube_proxy_config", f"mode: {mode}")


def _role_variable(inventory: Inventory, name: str) -> str:
    given = (inventory.variables.get(host, {}).get(name) for host in inventory.control_planes)
    return next((str(value) for value in given if value), "")


def _finding(rule: str, message: str, fix: str, variable: str, value: str) -> Finding:
    return Finding(rule, ERROR, message, fix, variable=variable, value=value)


def windows_workers(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Windows workers need flannel with their VXLAN settings, and IPv4."""
    if not inventory.group("windows_workers"):
        return
    plugin = str(inventory.value("kubeops_cni"))
    if plugin in WITHOUT_WINDOWS:
        message = f"does not work with windows_workers: {WITHOUT_WINDOWS[plugin]}"
        fix = "create the cluster with kubeops_cni: flannel, or remove the hosts from windows_workers"
        yield _finding("network.windows_plugin", message, fix, "kubeops_cni", plugin)
    elif plugin == "flannel" and inventory.value("kubeops_flannel_vxlan") == vxlan.LINUX:
        yield _finding("network.windows_vxlan", OTHER_VXLAN, CHANGE_VXLAN, "kubeops_flannel_vxlan", vxlan.LINUX)
    for name in ("kubeops_pod_subnet", "kubeops_service_subnet") if plugin == "flannel" else ():
        value = inventory.value(name)
        if any(network.version == 6 for network in networks_or_none(value)):
            message = "includes IPv6, which Windows overlay networks do not support"
            yield _finding(
                "network.windows_family", message, "use one IPv4 subnet with windows_workers", name, str(value)
            )


RULES = (named_manifest, some_manifest, calico_family, calico_settings, proxy_mode, windows_workers)
