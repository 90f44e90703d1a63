# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""haproxy and keepalived in front of the API servers."""

from __future__ import annotations

from typing import Any
from urllib.parse import urlsplit

from ....module_utils._etcd.access import CLIENT_PORT
from ....module_utils._network.load_balancer import kind
from ..._inventory.cluster_nodes import cluster_nodes
from ..._run.host import Host
from ..._run.step import RoleStep, Steps, on_demand
from ..nodes import endpoint

LOOPBACK = ("127.0.0.1", "::1")


def hosts(host: Host) -> list[str]:
    """The load balancers, sorted by name: the group load_balancers, or else the control planes."""
    return sorted(host.group("load_balancers") or host.group("control_plane"))


def here(host: Host) -> bool:
    """Whether this host runs haproxy. A single control plane without a virtual address needs no load balancer.

    Control planes that are being removed still count, because haproxy has to drop them from its backends.
    """
    if is_local(host):
        return _here_locally(host)
    several = len(host.variables["groups"].get("control_plane") or ()) > 1
    needed = bool(host["kubeops_vip"]) or several or bool(host.group("load_balancers"))
    return bool(host["kubeops_load_balancer"] == "haproxy" and host.name in hosts(host) and needed)


def is_local(host: Host) -> bool:
    """Whether each node has its own load balancer."""
    return bool(host["kubeops_load_balancer"] == kind.LOCAL)


def _port(host: Host) -> str:
    return str(host["kubeops_endpoint"]).rpartition(":")[2]


def _on_api_port(host: Host) -> bool:
    """As in Kubespray's clusters, where the API server itself serves that port on control plane nodes."""
    return _port(host) == str(host["kubeops_api_port"])


def _here_locally(host: Host) -> bool:
    if _on_api_port(host):
        return host.name in host.group("workers") and host.node.get("load_balancer") != kind.STATIC_POD
    return host.name in host.group("control_plane") or host.name in host.group("workers")


def plan(host: Host) -> dict[str, Any]:
    """The packages whose binaries are missing on this host."""
    programs = host.node.get("binaries") or {}
    wanted = host["load_balancer_packages"] if here(host) else []
    wanted = [name for name in wanted if not (name == "keepalived" and is_local(host))]
    return {"missing": [name for name in wanted if "path" not in (programs.get(name) or {})]}


def other_members(host: Host) -> dict[str, Any]:
    """The etcd members on other control planes, if this host's API server reaches them through haproxy."""
    live = host.node.get("kubernetes", {}).get("made_with", {}).get("etcd_servers", "")
    flags = host.get("kubeops_api_server_extra_args")
    wanted = live if flags is None else flags.get("etcd-servers", "")
    urls = [urlsplit(url) for url in str(wanted).split(",")]
    places = [url.netloc for url in urls if url.hostname in LOOPBACK and url.port not in (None, CLIENT_PORT)]
    if not places or host.name not in host.group("control_plane"):
        return {}
    others = [name for name in sorted(host.group("control_plane")) if name != host.name]
    members = {node["name"]: node["address"] for node in cluster_nodes(others, host.hostvars)}
    return {"etcd_bind": places[0], "etcd_members": members}


def balancer(host: Host) -> dict[str, Any] | None:
    """Options of the module load_balancer; None if this host is not a load balancer."""
    if not here(host):
        return None
    control_planes = cluster_nodes(sorted(host.group("control_plane")), host.hostvars)
    return {
        "port": _port(host),
        "backends": {node["name"]: node["address"] for node in control_planes},
        "backend_port": host["kubeops_api_port"],
        "keep_others": bool(endpoint.old(host)),
        **other_members(host),
        **{name: host[f"load_balancer_{name}"] for name in ("check_interval", "max_connections", "hard_stop_after")},
        **({"local": True, "kubelet": _on_api_port(host)} if is_local(host) else _central(host)),
    }


def _central(host: Host) -> dict[str, Any]:
    peers = [name for name in hosts(host) if name != host.name]
    own = cluster_nodes([host.name], host.hostvars)[0]
    same = ("virtual_router_id", "advertisement_interval", "bind_address", "monitor_port")
    return {
        "vip": host["kubeops_vip"],
        "interface": host["kubeops_vip_interface"],
        "node_name": own["name"],
        "node_ip": own["address"],
        "peers": [node["address"] for node in cluster_nodes(peers, host.hostvars)],
        "position": hosts(host).index(host.name),
        "keep_priority": True,
        **{name: host[f"load_balancer_{name}"] for name in same},
    }


def after_join(host: Host) -> dict[str, Any] | None:
    """The same options again, if kubeadm has pointed the new kubelet at an endpoint that is not on this node."""
    return balancer(host) if is_local(host) and _on_api_port(host) else None


STEPS: Steps = {
    "load_balancer": RoleStep("load_balancer", "load_balancer", balancer),
    "load_balancer_kubelet": on_demand("load_balancer", "load_balancer", after_join),
}
