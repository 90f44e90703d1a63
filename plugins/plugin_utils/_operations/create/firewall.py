# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What firewalld or ufw has to allow on each host.

Ports: https://kubernetes.io/docs/reference/networking/ports-and-protocols/
The roles node_prep, etcd and load_balancer all run this step. Each passes the host's complete rules, because the module
removes the rules that it is not asked for.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from ipaddress import ip_interface
from typing import TYPE_CHECKING, Any

from ....module_utils._etcd import access
from ....module_utils._network.cni import vxlan
from ..._inventory import reading
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.host_networks import host_networks
from ..._inventory.model import MONITOR_PORT, listed_networks, parse_endpoint
from ..._inventory.schema import EXTRA_SERVICE_SUBNETS, LEFT_ALONE
from ..._plan.decide import Change
from ..._rules.preflight.targets import KUBELET, POD_NETWORK, cilium_ports
from ..._run import observed
from ..._run.host import WINDOWS, Host, unique
from ..._run.step import RoleStep, Steps

if TYPE_CHECKING:
    from ....module_utils._core.node_model import Address

NODES = ("control_plane", "workers")
GROUPS = (*NODES, WINDOWS, "etcd", "load_balancers")
# Besides BGP: IPIP, VXLAN and Typha. Calico's manifest decides which of them it uses.
CALICO = ("ipip", "4789/udp", "5473/tcp")


def rules(host: Host) -> dict[str, Any] | None:
    """Options of node_firewall; None if the host has no firewall, or the operator manages it."""
    if host.setting("kubeops_firewall") == "ignore" or not host.node.get("firewalls") or _network_unknown(host):
        return None
    own = cluster_nodes([host.name], host.hostvars)[0]["addresses"]
    attached = [entry for entry in host.node.get("addresses") or () if entry["address"] in own]
    return {
        "sources": sources(host),
        "own_subnets": private_subnets(attached),
        "ports": unique(list(_ports(host))),
        "public_ports": [f"{port}/tcp" for port in dict.fromkeys(_api_ports(host))],
        # On a host that is in service, the operator has already decided who may reach it.
        "public": not host.member and not _in_service(host),
        "pod_subnets": _subnets(host, "kubeops_pod_subnet"),
        "service_subnets": unique(_subnets(host, "kubeops_service_subnet"), _extra_subnets(host)),
        "interface": attached[0]["interface"] if attached else "",
    }


def sources(host: Host) -> list[str]:
    """The cluster's hosts. Preflight lists them once for the run, so that not every host reads all others."""
    listed = (host.get(observed.INVENTORY) or {}).get("host_networks")
    # Preflight skips Windows workers without connection variables, but their pods need the pod network.
    groups = (LEFT_ALONE,) if listed else (*GROUPS, LEFT_ALONE)
    names = unique(*map(host.group, groups))
    hosts = cluster_nodes(names, host.hostvars) if names else []
    return unique(listed or [], host_networks(address for peer in hosts for address in peer["addresses"]))


def private_subnets(attached: Iterable[Address]) -> list[str]:
    """A new host admits these, so that further nodes can join without a change here."""
    networks = [ip_interface(f"{entry['address']}/{entry['prefix']}").network for entry in attached]
    return unique([str(network) for network in networks if network.is_private])


def planned(host: Host, balancers: Iterable[str], reason: str) -> Iterator[Change]:
    """Plan entries for central load balancers that the run updates, but has not observed yet."""
    for name in balancers if host.setting("kubeops_load_balancer") == "haproxy" else ():
        if host.hostvars[name].get("kubeops_firewall") != "ignore":
            yield Change("load_balancer", name, "update the rules of firewalld or ufw, if enabled", reason, 2, False)


def _is_node(host: Host) -> bool:
    return any(host.name in host.group(group) for group in NODES)


def _network_unknown(host: Host) -> bool:
    """Without the live cluster's settings, as in a restore, defaults would replace a joined node's working rules."""
    read = host.live.get("control_plane")
    given = all(map(host.get, ("kubeops_cni", "kubeops_pod_subnet", "kubeops_service_subnet")))
    has_own_port = host.get("kubeops_cni") == "cilium"  # the inventory may lack it
    return _is_node(host) and host.member and not read and (has_own_port or not given)


def _balances(host: Host) -> bool:
    """As the role load_balancer decides it, whose variables the other roles do not see."""
    dedicated, control_planes = host.group("load_balancers"), host.group("control_plane")
    needed = bool(host.get("kubeops_vip") or dedicated) or len(control_planes) > 1
    return needed and host.setting("kubeops_load_balancer") == "haproxy" and host.name in (dedicated or control_planes)


def _monitor_port(host: Host) -> int:
    return int(host.get("load_balancer_monitor_port", MONITOR_PORT))


def _in_service(host: Host) -> bool:
    """Whether haproxy or an external etcd is already listening."""
    ports = (_monitor_port(host), int(host.get("etcd_client_port", access.CLIENT_PORT)))
    return any(entry["port"] in ports for entry in host.node.get("listening") or ())


def _subnets(host: Host, variable: str) -> list[str]:
    return [subnet.strip() for subnet in str(host.setting(variable)).split(",")] if _is_node(host) else []


def _extra_subnets(host: Host) -> list[str]:
    return [str(subnet) for subnet in listed_networks(host.get(EXTRA_SERVICE_SUBNETS))] if _is_node(host) else []


def _ports(host: Host) -> Iterator[str]:
    """What only the cluster's hosts may reach."""
    if _is_node(host):
        yield f"{KUBELET}/tcp"
        yield from pod_network_ports(host, str(host.setting("kubeops_cni")))
        yield from reading.read(host.setting("kubeops_firewall_ports"), "list")
    if host.name in host.group("etcd"):
        client, peer = access.PORTS
        yield from (f"{host.get('etcd_client_port', client)}/tcp", f"{host.get('etcd_peer_port', peer)}/tcp")
    elif host.name in host.group("control_plane") and not (host.group("etcd") or host.get("kubeops_external_etcd")):
        yield from (f"{port}/tcp" for port in access.PORTS)
    if _balances(host) and host.get("kubeops_vip"):
        yield from (f"{_monitor_port(host)}/tcp", "vrrp")


def pod_network_ports(host: Host, plugin: str) -> list[str]:
    """What the agents of this pod network need between the nodes."""
    if plugin == "flannel" and vxlan.for_windows(host.setting("kubeops_flannel_vxlan"), bool(host.group(WINDOWS))):
        return [f"{vxlan.PORT}/udp"]
    of_cilium = cilium_ports(host.get("kubeops_cilium"), host.live.get("cilium_port"))
    needed = of_cilium if plugin == "cilium" else POD_NETWORK.get(plugin, ())
    ports = [f"{port}/{protocol}" for port, protocol in needed]
    return [*ports, *(CALICO if plugin == "calico" else ())]


def _api_ports(host: Host) -> Iterator[int]:
    if host.name in host.group("control_plane"):
        yield int(host.setting("kubeops_api_port"))
    endpoints = [host.get("kubeops_endpoint") or "", *(host.get("kubeops_old_endpoints") or ())]
    if _balances(host):
        yield from (parsed[1] for endpoint in endpoints if (parsed := parse_endpoint(str(endpoint))))


def _of_etcd_host(host: Host) -> dict[str, Any] | None:
    """For the comparison, which has the rules of a node from the step firewall."""
    return None if _is_node(host) else rules(host)


def _of_load_balancer(host: Host) -> dict[str, Any] | None:
    return _of_etcd_host(host) if _balances(host) and host.name not in host.group("etcd") else None


def of_endpoint(host: Host) -> dict[str, Any] | None:
    """For the plan of move_endpoint: only load balancers open the endpoint's port."""
    return rules(host) if _balances(host) else None


STEPS: Steps = {
    "firewall": RoleStep("node_prep", "node_firewall", rules),
    "etcd_firewall": RoleStep("etcd", "node_firewall", _of_etcd_host),
    "load_balancer_firewall": RoleStep("load_balancer", "node_firewall", _of_load_balancer),
}
