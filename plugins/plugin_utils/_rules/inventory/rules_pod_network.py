# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the pod network and its manifest, which the role cni reads only late in cluster creation (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ....module_utils._core.finding import ERROR, Finding
from ....module_utils._network.cni import vxlan
from ..._inventory.model import Inventory, Surroundings, networks_or_none

PUBLISHED = ("flannel", "calico")
MANIFEST_PLUGINS = (*PUBLISHED, "cilium", "manifest")
BUNDLE = "bundle:"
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
    """The published manifest supports only IPv4 pod subnets."""
    families = {network.version for network in networks_or_none(inventory.value("kubeops_pod_subnet"))}
    if inventory.value("kubeops_cni") == "calico" and 6 in families:
        fix = "set kubeops_cni to manifest and cni_manifest to a Calico manifest that is configured for IPv6"
        message = (
            f"its default manifest is IPv4-only, but kubeops_pod_subnet is {inventory.value('kubeops_pod_subnet')}"
        )
        yield _finding("network.calico_family", message, fix, "kubeops_cni", "calico")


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


RULES = (named_manifest, some_manifest, calico_family, windows_workers)
