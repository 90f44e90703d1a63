# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about networks, the endpoint and the load balancer (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from ipaddress import ip_network

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import ERROR, WARNING, Finding, shown
from ....module_utils._core.forms import bare_host, host_and_port, is_dns_name
from ....module_utils._core.ip import as_address
from ....module_utils._core.mappings import leaves
from ....module_utils._host.firewall import model as firewall
from ....module_utils._network.load_balancer.model import LOOPBACK
from ..._inventory import suggestions
from ..._inventory.model import (
    Inventory,
    Network,
    Surroundings,
    as_int,
    as_networks,
    each_value,
    hosts_to_name,
    networks_or_none,
    overlap,
    parse_endpoint,
)
from ..._inventory.schema import EXTRA_SERVICE_SUBNETS
from ..._inventory.suggestions import NODE_PREFIX, other_subnet, write

SUBNETS = ("kubeops_pod_subnet", "kubeops_service_subnet")
ALL_SUBNETS = (*SUBNETS, EXTRA_SERVICE_SUBNETS)
# kube-apiserver refuses service networks with more than 20 host bits.
SERVICE_BITS = 20
# kubeadm refuses a pod subnet whose prefix is more than 16 bits shorter than that of a node.
NODE_BITS = 16


def may_have_own_pools(inventory: Inventory) -> bool:
    """Whether the pod network is unmanaged, or a Cilium that does not take its addresses from the Nodes' pod CIDRs."""
    given = inventory.value("kubeops_cilium")
    mode = leaves(given).get(("values", "ipam", "mode")) if isinstance(given, Mapping) else None
    plugin = inventory.value("kubeops_cni")
    return bool(plugin == "none" or (plugin == "cilium" and mode not in (None, "kubernetes")))


def subnets_valid(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """CIDRs without host bits, and at most one of each IP family."""
    for variable in SUBNETS:
        value = inventory.value(variable)
        if variable == "kubeops_pod_subnet" and not value and may_have_own_pools(inventory):
            continue
        try:
            networks = as_networks(value)
        except ValueError as error:
            fix = write(variable, _without_host_bits(str(value)) or suggestions.subnets(inventory, variable))
            yield _subnet(variable, value, f"is not a valid CIDR: {error}", fix)
            continue
        families = [network.version for network in networks]
        if not networks or len(set(families)) != len(families):
            message = "must be one CIDR, or one IPv4 and one IPv6 CIDR separated by a comma"
            yield _subnet(variable, value, message, write(variable, suggestions.subnets(inventory, variable)))


def _without_host_bits(text: str) -> str:
    try:
        return ",".join(str(ip_network(part.strip(), strict=False)) for part in text.split(","))
    except ValueError:
        return ""


def _subnet(variable: str, value: object, message: str, fix: str) -> Finding:
    return Finding("network.invalid_subnet", ERROR, message, fix, variable=variable, value=shown(value))


def subnets_overlap(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The pod and service subnets must not overlap."""
    for pod in networks_or_none(inventory.value("kubeops_pod_subnet")):
        for service in networks_or_none(inventory.value("kubeops_service_subnet")):
            if overlap(pod, service):
                yield Finding(
                    "network.overlap",
                    ERROR,
                    f"overlaps with kubeops_service_subnet = {service}",
                    f"choose two networks that do not overlap: {other_subnet(inventory, 'kubeops_pod_subnet', pod)}",
                    variable="kubeops_pod_subnet",
                    value=str(pod),
                    related=SUBNETS,
                )
        for extra in (subnet for subnet in inventory.networks(EXTRA_SERVICE_SUBNETS) if overlap(pod, subnet)):
            yield Finding(
                "network.overlap",
                ERROR,
                f"overlaps with kubeops_pod_subnet = {pod}",
                f"choose another pod subnet, or {other_subnet(inventory, EXTRA_SERVICE_SUBNETS, extra)}",
                variable=EXTRA_SERVICE_SUBNETS,
                value=str(extra),
                related=("kubeops_pod_subnet",),
            )


def nodes_in_subnets(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """A node is unreachable if its address is in the pod or service subnet."""
    for variable in ALL_SUBNETS:
        for network in inventory.networks(variable):
            inside = tuple(host for host in inventory.nodes if any(_in(ip, network) for ip in inventory.node_ips(host)))
            if inside:
                yield Finding(
                    "network.nodes_in_subnet",
                    ERROR,
                    "contains the IP addresses of these nodes",
                    f"choose another network: {other_subnet(inventory, variable, network)}",
                    hosts=inside,
                    variable=variable,
                    value=str(network),
                )


def _in(text: str, network: Network) -> bool:
    address = as_address(text)
    return address is not None and address in network


def dual_stack(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """https://kubernetes.io/docs/concepts/services-networking/dual-stack/"""
    pods, services = ([n.version for n in networks_or_none(inventory.value(name))] for name in SUBNETS)
    if pods and services and pods != services:
        yield Finding(
            "network.dual_stack",
            ERROR,
            f"its IP families differ from those of kubeops_pod_subnet = {inventory.value('kubeops_pod_subnet')}",
            "give both variables the same families in the same order: "
            + write("kubeops_service_subnet", suggestions.subnets(inventory, "kubeops_service_subnet")),
            variable="kubeops_service_subnet",
            value=shown(inventory.value("kubeops_service_subnet")),
            related=SUBNETS,
        )
    for host in inventory.nodes if pods else ():
        families = [address.version for ip in inventory.node_ips(host) if (address := as_address(ip))]
        # The API server advertises the first address, which must be of the same family as its Service.
        counts = families[:1] if host in inventory.control_planes else families
        if families and pods[0] not in counts:
            yield Finding(
                "network.node_family",
                ERROR,
                f"{'has no' if pods[0] not in families else 'does not start with an'} IPv{pods[0]} address, "
                f"but IPv{pods[0]} is the primary IP family of the pod subnet",
                f"list the node's IPv{pods[0]} address first in kubeops_node_ip, or change the subnets",
                hosts=(host,),
                variable="kubeops_node_ip",
                value=",".join(inventory.node_ips(host)),
            )


def service_subnet_size(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """kube-apiserver limits its size, because it keeps a bitmap of all addresses."""
    for network in networks_or_none(inventory.value("kubeops_service_subnet")):
        least = network.max_prefixlen - SERVICE_BITS
        if network.prefixlen < least:
            yield _size(
                inventory, "kubeops_service_subnet", network, f"is larger than the /{least} that kube-apiserver allows"
            )


def pod_subnet_size(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The pod subnet must have room for each node's pod CIDR, if nodes get one.

    kubeadm always requires room for one: ValidatePodSubnetNodeMask in its validation.go.
    """
    flags = inventory.value("kubeops_controller_manager_extra_args")
    if "node-cidr-mask-size" in str(flags):
        return
    given = flags if isinstance(flags, Mapping) else {}
    own_ipam = str(given.get("allocate-node-cidrs")).lower() in ("false", "f", "0")
    own_ipam = own_ipam or given.get("cidr-allocator-type") == "CloudAllocator"
    for network in networks_or_none(inventory.value("kubeops_pod_subnet")):
        bits = NODE_PREFIX[network.version] - network.prefixlen
        if bits > NODE_BITS:
            least = NODE_PREFIX[network.version] - NODE_BITS
            yield _size(inventory, "kubeops_pod_subnet", network, f"is larger than the /{least} that kubeadm allows")
        room = 2**bits if bits >= 0 else 0
        if room < (1 if own_ipam else len(inventory.nodes)):
            prefix, nodes = NODE_PREFIX[network.version], len(inventory.nodes)
            message = f"has room for {room} nodes (a /{prefix} each), but the inventory has {nodes}"
            yield _size(inventory, "kubeops_pod_subnet", network, message, "larger")


def _size(inventory: Inventory, variable: str, network: Network, message: str, wanted: str = "smaller") -> Finding:
    fix = f"use a {wanted} network: {other_subnet(inventory, variable, network)}"
    return Finding("network.subnet_size", ERROR, message, fix, variable=variable, value=str(network))


def dns_domain(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The cluster domain must be a DNS name."""
    value = str(inventory.value("kubeops_dns_domain"))
    if not is_dns_name(value):
        meant = value.lower().replace("_", "-").strip(" .")
        yield Finding(
            "network.dns_domain",
            ERROR,
            "is not a valid DNS domain: use lowercase letters, digits, '-' and '.', without a trailing dot",
            write("kubeops_dns_domain", meant if is_dns_name(meant) else "cluster.local"),
            variable="kubeops_dns_domain",
            value=shown(value),
        )


def api_port(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The API server port must be a valid TCP port."""
    value = inventory.value("kubeops_api_port")
    if not 0 < as_int(value, 0) < 65536:
        yield Finding(
            "endpoint.api_port",
            ERROR,
            "is not a port number from 1 to 65535",
            write("kubeops_api_port", 6443),
            variable="kubeops_api_port",
            value=shown(value),
        )


def endpoint_given(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """kubeadm cannot add an endpoint to a cluster that was created without one."""
    given = str(inventory.value("kubeops_endpoint") or "")
    if given and parse_endpoint(given) is None:
        yield _endpoint("endpoint.malformed", given, "is not in the form host:port", _endpoint_hint(inventory, given))
    elif not given and inventory.balanced_locally:
        message = "is required with a local load balancer, which listens on that port of every node"
        yield _endpoint("endpoint.missing", "", message, _endpoint_hint(inventory, ""))
    elif not given and len(inventory.control_planes) > 1:
        message = f"is required with {len(inventory.control_planes)} control plane nodes, as their shared address"
        if inventory.value("kubeops_vip"):
            message += " (for example the one in kubeops_vip)"
        yield _endpoint("endpoint.missing", "", message, _endpoint_hint(inventory, ""), "kubeops_vip")
    elif not given and inventory.balanced:
        message = "is required when haproxy is used (kubeops_load_balancer), because haproxy listens on its port"
        yield _endpoint("endpoint.missing", "", message, _endpoint_hint(inventory, ""), "kubeops_load_balancer")


def _endpoint(rule: str, value: str, message: str, fix: str, *related: str) -> Finding:
    return Finding(rule, ERROR, message, fix, variable="kubeops_endpoint", value=value, related=related)


def _endpoint_hint(inventory: Inventory, given: str) -> str:
    if inventory.balanced_locally:
        return local_endpoint_hint(inventory)
    meant = host_and_port(given)
    host, port = parse_endpoint(meant) or (meant.strip("[]") or bare_host(str(inventory.value("kubeops_vip"))), 0)
    if not port or _is_taken(inventory, port):
        port = _endpoint_port(inventory)
    return write("kubeops_endpoint", suggestions.endpoint(host or "api.example.com", port))


def local_endpoint_hint(inventory: Inventory) -> str:
    """The fix that suggests an endpoint for a local load balancer."""
    port = 6443 if as_int(inventory.value("kubeops_api_port"), 6443) == 8443 else 8443
    return write("kubeops_endpoint", suggestions.endpoint(LOOPBACK, port))


def _is_taken(inventory: Inventory, port: int) -> bool:
    """Whether haproxy would have to listen on the API server's port, on the same machine."""
    api = as_int(inventory.value("kubeops_api_port"), 6443)
    return port == api and inventory.balanced and inventory.haproxy_on_control_planes


def _endpoint_port(inventory: Inventory) -> int:
    ports = (as_int(inventory.value("kubeops_api_port"), 6443), 8443, 6443)
    return next(port for port in ports if not _is_taken(inventory, port))


def endpoint_port(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """haproxy and the API server cannot listen on the same port of the same machine."""
    endpoint = parse_endpoint(str(inventory.value("kubeops_endpoint") or ""))
    if endpoint and _is_taken(inventory, endpoint[1]):
        given = str(inventory.value("kubeops_endpoint"))
        message = f"haproxy runs on the control plane nodes, where the API server uses port {endpoint[1]} already"
        yield _endpoint("endpoint.port_taken", given, message, f"use another port: {_endpoint_hint(inventory, given)}")


def _is_node(inventory: Inventory, host: str) -> bool:
    return any(host in (*inventory.node_ips(node), node) for node in inventory.nodes)


def endpoint_on_node(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """With several control plane nodes, an endpoint on one node is a single point of failure."""
    endpoint = parse_endpoint(str(inventory.value("kubeops_endpoint") or ""))
    if inventory.balanced_locally:
        return  # see preflight/rules_local_balancer.py
    if endpoint and len(inventory.control_planes) > 1 and _is_node(inventory, endpoint[0]):
        given = str(inventory.value("kubeops_endpoint"))
        message = "is the address of a single node, so the API is unreachable when that node is down"
        yield _endpoint("endpoint.on_node", given, message, "use a virtual IP (kubeops_vip) or a load balancer")


def load_balancer(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Several control plane nodes need a load balancer."""
    count = len(inventory.control_planes)
    if inventory.value("kubeops_load_balancer") == "none" and count > 1:
        yield Finding(
            "load_balancer.none",
            ERROR,
            f"{count} control plane nodes need a load balancer in front of their API servers",
            "use haproxy, local, or external if you run your own load balancer",
            variable="kubeops_load_balancer",
            value="none",
        )


def local_load_balancer(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """haproxy does not run on Windows."""
    if inventory.balanced_locally and inventory.group("windows_workers"):
        yield Finding(
            "windows.local_load_balancer",
            ERROR,
            "Windows workers cannot run the local load balancer, so they could not reach the API",
            "use haproxy, or external if you run your own load balancer",
            hosts=inventory.group("windows_workers"),
            variable="kubeops_load_balancer",
            value="local",
        )


def vip(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The virtual IP must be unused, and must match the endpoint."""
    value = str(inventory.value("kubeops_vip") or "")
    if not value:
        yield from _vip_missing(inventory)
        return
    if inventory.balanced_locally:
        yield _vip("vip.unused", value, "has no effect with a local load balancer", "remove it from the inventory")
        return
    address = as_address(value)
    if address is None:
        meant = bare_host(value)
        fix = write("kubeops_vip", meant) if as_address(meant) else "use an unused IP address in the nodes' network"
        yield _vip("vip.invalid", value, "is not an IP address", fix)
        return
    owners = tuple(host for host in inventory.nodes if value in inventory.node_ips(host))
    if owners:
        message = "is the address of a node; keepalived would move it to other nodes"
        yield _vip("vip.node_address", value, message, "choose a free address in the nodes' network", owners)
    for variable in ALL_SUBNETS:
        for network in inventory.networks(variable):
            if _in(value, network):
                yield _vip(
                    "vip.in_subnet",
                    value,
                    f"is inside {variable} = {network}",
                    "choose a free address in the nodes' network",
                )
    yield from _vip_is_endpoint(inventory, value)


def _vip_is_endpoint(inventory: Inventory, value: str) -> Iterator[Finding]:
    endpoint = parse_endpoint(str(inventory.value("kubeops_endpoint") or ""))
    if endpoint is None:
        return
    host = as_address(endpoint[0])
    if host is not None and host != as_address(value):
        message = f"differs from the address in kubeops_endpoint, {endpoint[0]}, where nothing would listen"
        fix = f"set kubeops_endpoint to {suggestions.as_yaml(suggestions.endpoint(value, endpoint[1]))}"
        yield _vip("vip.not_endpoint", value, message, fix)


def _vip_missing(inventory: Inventory) -> Iterator[Finding]:
    if inventory.value("kubeops_load_balancer") == "haproxy" and len(inventory.control_planes) > 1:
        # A single dedicated load balancer works without a virtual IP.
        level = WARNING if inventory.group("load_balancers") else ERROR
        message = "is not set, so the endpoint cannot fail over to another load balancer"
        fix = "set it to a free address in the nodes' network, or set kubeops_load_balancer to local or external"
        yield Finding("vip.missing", level, message, fix, variable="kubeops_vip")


def _vip(rule: str, value: str, message: str, fix: str, hosts: tuple[str, ...] = ()) -> Finding:
    return Finding(rule, ERROR, message, fix, hosts=hosts, variable="kubeops_vip", value=value)


def firewall_ports(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The module would refuse them only after other changes."""
    name = "kubeops_firewall_ports"
    for hosts, ports in each_value(inventory, name):
        for port in map(str, ports if isinstance(ports, list) else ()):
            try:
                firewall.port(name, port)
            except Refusal as refusal:  # noqa: PERF203 - a few ports, each with its own finding
                message, named = "is not a port with its protocol", hosts_to_name(inventory, hosts)
                yield Finding("variables.type", ERROR, message, refusal.fix, named, name, port)


RULES = (
    firewall_ports,
    subnets_valid,
    subnets_overlap,
    nodes_in_subnets,
    dual_stack,
    service_subnet_size,
    pod_subnet_size,
    dns_domain,
    api_port,
    endpoint_given,
    endpoint_port,
    endpoint_on_node,
    load_balancer,
    local_load_balancer,
    vip,
)
