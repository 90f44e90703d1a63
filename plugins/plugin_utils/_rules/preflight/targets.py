# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ports, names and download hosts that preflight tests from each host (pure).

Pod traffic flows between any two nodes. Testing every pair grows with the square of the nodes, so in larger clusters
each worker tests all control planes and a sample of the other workers.

Ports: https://kubernetes.io/docs/reference/networking/ports-and-protocols/
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from ....module_utils._core.ip import as_address
from ....module_utils._etcd import access
from ....module_utils._host.runtime import mirrors
from ....module_utils._kube import nvidia_plugin
from ....module_utils._network.cni import calico, vxlan
from ..._inventory import gpu_nodes
from ..._inventory.bundled_runtime import SOURCES
from ..._inventory.model import Inventory, as_int
from .. import runtime_upstream

Port = tuple[int, str]

KUBELET = 10250
ETCD = "etcd"
ETCD_RELEASES = "https://github.com/etcd-io/etcd/releases/download"  # as the role etcd has it
LOAD_BALANCERS = "load_balancers"
# Ports between all nodes, with the settings of the upstream manifests:
# https://github.com/flannel-io/flannel/blob/master/Documentation/backends.md
# https://docs.tigera.io/calico/latest/getting-started/kubernetes/requirements
# https://docs.cilium.io/en/stable/operations/system_requirements/
POD_NETWORK: dict[str, tuple[Port, ...]] = {
    "flannel": ((8472, "udp"),),
    "calico": ((179, "tcp"),),
    "cilium": ((8472, "udp"), (4240, "tcp")),
}
# Registries of the images in the manifests that the role cni pins.
POD_NETWORK_REGISTRY = {"flannel": "ghcr.io", "calico": "quay.io"}
POD_NETWORK_IMAGES, RUNTIME_PACKAGES = "pod network images", "container runtime packages"
NVIDIA_TOOLKIT, NVIDIA_PLUGIN = "NVIDIA's container toolkit", "NVIDIA's device plugin"

# Up to this many nodes, all pairs are tested. In larger clusters, each worker tests SPREAD other nodes.
ALL_PAIRS = 12
SPREAD = 4


def targets(inventory: Inventory, host: str, cilium_port: int | None = None) -> dict[str, Any]:
    """Options of the module reachability for one host: peers, names, sources, virtual_address.

    cilium_port: that of the live settings.
    """
    others = dict.fromkeys((*_nodes(inventory, host), *inventory.group(ETCD), *inventory.group(LOAD_BALANCERS)))
    network = _pod_network(inventory, cilium_port) if host in inventory.places else ()
    peers = [_peer(inventory, peer, ports) for peer in others if (ports := _ports(inventory, host, peer, network))]
    names = [] if host in inventory.group(ETCD) else list(_names(inventory))
    return {
        "peers": peers,
        "names": names,
        "sources": list(dict.fromkeys([*_sources(inventory, host), *default_sources(inventory, host)])),
        "virtual_address": str(inventory.value("kubeops_vip") or "") if inventory.balances(host) else "",
    }


def _nodes(inventory: Inventory, host: str) -> Sequence[str]:
    """The nodes to test. A control plane connects to every kubelet."""
    nodes, own = inventory.nodes, inventory.places.get(host)
    if own is None or host in inventory.control_planes or len(nodes) <= ALL_PAIRS:
        return nodes if own is not None else inventory.control_planes
    steps = sorted({round(step * len(nodes) / SPREAD) or 1 for step in range(SPREAD)})
    return (*inventory.control_planes, *(nodes[(own + step) % len(nodes)] for step in steps))


def _peer(inventory: Inventory, peer: str, ports: Sequence[Port]) -> dict[str, Any]:
    listed = [{"port": port, "protocol": protocol} for port, protocol in ports]
    return {"host": peer, "address": inventory.node_ips(peer)[0], "ports": listed}


def _ports(inventory: Inventory, host: str, peer: str, pod_network: Sequence[Port]) -> list[Port]:
    """The peer's ports that the host needs. The firewall of a Windows worker is closed until its role has run."""
    if host == peer or peer in inventory.group("windows_workers"):
        return []
    ports = [(port, "tcp") for port in (*_api(inventory, host, peer), *_etcd(inventory, host, peer))]
    if host in inventory.control_planes and peer in inventory.places:
        ports.append((KUBELET, "tcp"))
    if inventory.value("kubeops_vip") and inventory.balances(host) and inventory.balances(peer):
        ports.append((inventory.monitor_port, "tcp"))
    if peer in inventory.places:
        ports += pod_network
    return ports


def _pod_network(inventory: Inventory, cilium_port: int | None) -> tuple[Port, ...]:
    plugin, chosen = str(inventory.value("kubeops_cni")), str(inventory.value("kubeops_flannel_vxlan"))
    if plugin == "flannel" and vxlan.for_windows(chosen, bool(inventory.group("windows_workers"))):
        return ((vxlan.PORT, "udp"),)
    if plugin == "cilium":
        return cilium_ports(inventory.value("kubeops_cilium"), cilium_port)
    return _calico(inventory) if plugin == "calico" else POD_NETWORK.get(plugin, ())


def cilium_ports(given: object, live: int | None) -> tuple[Port, ...]:
    """Its tunnel, and then its health check. The chart takes the port 0 for its default.

    given: kubeops_cilium. live: cilium_port of the live settings.
    """
    values = given.get("values") if isinstance(given, Mapping) else None
    chosen = as_int(values["tunnelPort"], 0) if isinstance(values, Mapping) and "tunnelPort" in values else live
    (default, protocol), *others = POD_NETWORK["cilium"]
    return ((chosen or default, protocol), *others)


def _calico(inventory: Inventory) -> tuple[Port, ...]:
    """BGP if it is used, and the tunnel. IP-in-IP is an IP protocol without ports."""
    tunnels = {calico.VXLAN: ((4789, "udp"),), calico.IPIP: ((0, "ipip"),)}
    tunnel = tunnels.get(calico.tunnel(str(inventory.value("kubeops_calico_encapsulation"))), ())
    return (*(POD_NETWORK["calico"] if calico_uses_bgp(inventory) else ()), *tunnel)


def calico_uses_bgp(inventory: Inventory) -> bool:
    """Whether the inventory's settings make Calico run its BGP daemon."""
    encapsulation = str(inventory.value("kubeops_calico_encapsulation"))
    return calico.needs_bgp(encapsulation, inventory.value("kubeops_calico_bgp_peers"))


def _api(inventory: Inventory, host: str, peer: str) -> Iterator[int]:
    """The ports of API servers and load balancers. External etcd members need neither."""
    if host in inventory.group(ETCD) and host not in inventory.places:
        return
    if peer in inventory.control_planes:
        yield as_int(inventory.value("kubeops_api_port"), 6443)
    endpoint = inventory.endpoint()
    balancers = inventory.group(LOAD_BALANCERS) or inventory.control_planes
    if endpoint and inventory.value("kubeops_vip") and host in inventory.places and peer in balancers:
        yield endpoint[1]


def _etcd(inventory: Inventory, host: str, peer: str) -> tuple[int, ...]:
    """etcd members need the client and peer ports, and API servers the client port."""
    members = inventory.group(ETCD)
    if not members and not inventory.external_etcd:
        members = inventory.control_planes
    if peer not in members:
        return ()
    if host in members:
        return access.PORTS
    return access.PORTS[:1] if host in inventory.control_planes else ()


def _names(inventory: Inventory) -> Iterator[str]:
    endpoint = inventory.endpoint()
    if endpoint is not None and as_address(endpoint[0]) is None:
        yield endpoint[0]


def _sources(inventory: Inventory, host: str) -> Iterator[str]:
    """Required sources: registry, repositories and etcd releases, or the proxy; and external etcd endpoints."""
    etcd = inventory.value("kubeops_external_etcd") or {}
    if host in inventory.control_planes:
        yield from (str(endpoint) for endpoint in etcd.get("endpoints", ()))
    from_bundle, own = inventory.value("kubeops_package_source") == "bundle", inventory.variables.get(host, {})
    releases = host in inventory.group(ETCD) and own.get("etcd_source", "bundle" if from_bundle else "") != "bundle"
    packages = host in inventory.places and inventory.value("kubeops_package_source", host) == "repository"
    proxy = inventory.value("kubeops_https_proxy", host) or inventory.value("kubeops_http_proxy", host)
    if proxy and (releases or packages):
        yield _place(str(proxy))
        return
    if releases:
        yield _place(str(own.get("etcd_download_url", ETCD_RELEASES)))
    if not packages:
        return
    yield _place(str(inventory.value("kubeops_repository_url", host)))
    runtime = inventory.variables.get(host, {}).get("container_runtime_repository")
    if isinstance(runtime, Mapping) and runtime.get("url"):
        yield _place(str(runtime["url"]))
    yield _registry(inventory, host, str(inventory.value("kubeops_image_repository", host)).split("/", 1)[0])


def default_sources(inventory: Inventory, host: str) -> dict[str, str]:
    """The upstream hosts of the container runtime, the pod network and GPUs, each with what comes from it.

    Whether a node really needs one depends on what it has installed. Sources that are required anyway are left out.
    """
    proxy = inventory.value("kubeops_https_proxy", host) or inventory.value("kubeops_http_proxy", host)
    if proxy or host not in inventory.places or inventory.value("kubeops_package_source", host) != "repository":
        return {}
    registry = (
        "" if inventory.is_given("cni_manifest") else POD_NETWORK_REGISTRY.get(inventory.value("kubeops_cni"), "")
    )
    found = {
        _runtime_source(inventory, host): RUNTIME_PACKAGES,
        registry and _registry(inventory, host, registry): POD_NETWORK_IMAGES,
    }
    if _pulls_policy_image(inventory):
        hub = _registry(inventory, host, "docker.io")
        found["registry-1.docker.io" if hub == "docker.io" else hub] = POD_NETWORK_IMAGES
    if gpu_nodes.has_nvidia(inventory.value("kubeops_node_runtimes", host)):
        url, _key = gpu_nodes.repository(inventory.variables.get(host, {}).get(gpu_nodes.REPOSITORY))
        found[_place(url)] = NVIDIA_TOOLKIT
        found[_registry(inventory, host, nvidia_plugin.IMAGE.partition("/")[0])] = NVIDIA_PLUGIN
    required = {"", *_sources(inventory, host)}
    return {source: purpose for source, purpose in found.items() if source not in required}


def _pulls_policy_image(inventory: Inventory) -> bool:
    enforced = inventory.value("kubeops_cni") == "flannel" and inventory.value("kubeops_network_policies")
    return bool(enforced) and not inventory.is_given("cni_policy_image")


def _runtime_source(inventory: Inventory, host: str) -> str:
    """Where the role container_runtime gets packages that the node's repositories lack; empty if the user chose."""
    own, name = inventory.variables.get(host, {}), inventory.value("kubeops_container_runtime", host)
    if name == "containerd":
        chosen = own.get("kubeops_repository_url") or any(variable in own for variable in SOURCES)
        return "" if chosen else _place(runtime_upstream.DOCKER)
    if own.get("container_runtime_source", "package") != "package" or any(map(own.get, SOURCES[1:])):
        return ""
    package = str(own.get("container_runtime_cri_dockerd") or runtime_upstream.CRI_DOCKERD)
    url = runtime_upstream.CRIO if name == "crio" else package
    return _place(url) if "://" in url else ""


def _registry(inventory: Inventory, host: str, registry: str) -> str:
    given = inventory.value("kubeops_registry_mirrors", host) or {}
    found = mirrors.mirrors(registry, given.get(registry) or given.get(mirrors.ALL) or [])
    # Runtimes try the mirrors in order, and the registry itself last.
    return _place(found[0].url) if found else registry


def _place(url: str) -> str:
    """The URL's scheme, host and port, without credentials."""
    parts = urlsplit(url)
    return f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}"
