# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is left to do about Kubespray's nodelocaldns, in three stages that may be runs apart (pure).

1. It must not forward to itself. Kubespray adds its address to the nodes' resolv.conf after it has started its pods, so
   a new pod would exit with "Loop detected" (plugin/loop in CoreDNS).
2. The nodes stop using it. Pods with dnsPolicy Default copy the node's nameservers, so this cannot wait for the pods.
3. It is deleted when nothing uses it.
"""

from __future__ import annotations

import ipaddress
import json
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from ..._core.finding import some
from ..._core.plan import Plan, Step, named_diff
from ..._health import nameservers
from ..._network.dns import cache, corefile
from . import dns_cache
from .dns_cache import DNS_CACHE, NAMESPACE

if TYPE_CHECKING:
    from ..._core.node_model import Resolver

Object = Mapping[str, Any]

UPDATE, EDIT, DELETE = "update", "edit", "delete"
# forward takes no more (plugin/forward/setup.go).
MOST_UPSTREAMS = 15
# The kinds of volumes that may name a server.
_REMOTE = ("nfs", "iscsi", "csi", "cephfs", "rbd", "glusterfs", "flexVolume", "image")


@dataclass(frozen=True)
class Seen:
    """data: of its ConfigMap. nodes: those of the cluster; None if unknown, and empty if it never ran there.

    The functions list the whole cluster, so they are called only if the answer matters. needed_names: the Services that
    nodes must resolve. mentions: the objects that have this address.
    """

    data: Mapping[str, str]
    nodes: Mapping[str, Resolver | None]
    needed_names: Callable[[], Collection[str]]
    mentions: Callable[[str], Sequence[str]]


def plan(seen: Seen, *, replaced: bool) -> Plan:
    """The steps, and as a warning why it stays. replaced: new pods get the collection's cache."""
    text = dns_cache.as_written(seen.data.get("Corefile", ""))
    address, upstreams = dns_cache.root_server(text)
    if not address:
        return Plan(warnings=(f"{DNS_CACHE} stays, because its Corefile has no address for the root zone.",))
    known = {name: node for name, node in sorted(seen.nodes.items()) if node}
    due = [name for name, node in known.items() if _files(node, address) or node["reload_due"]]
    needed = _why_nodes_need_it(seen, text, upstreams) if replaced and due else ""
    instead = [server for server in upstreams if _is_address(server)]
    edited = [name for name in due if replaced and not needed and _can_do_without(known[name], address, instead)]
    steps = [_edit(name, known[name], address, instead) for name in edited]
    stays = needed or (_why_it_stays(seen, known, address) if replaced else "")
    if replaced and not stays:
        return Plan((*steps, Step(DELETE, f"DaemonSet {NAMESPACE}/{DNS_CACHE}", cache.UNUSED)))
    looping = any(_would_loop(node, address, edited=name in edited) for name, node in known.items())
    data = _without_loop(seen, address) if looping else seen.data
    changed = [key for key in data if data[key] != seen.data[key]]
    reason = "its next pods would forward to themselves, so it gets the nodes' other nameservers"
    update = [Step(UPDATE, f"ConfigMap {NAMESPACE}/{DNS_CACHE}", reason, data)] if changed else []
    later = f"{DNS_CACHE} stays, because {stays}. create_cluster removes it when nothing uses it any more."
    diffs = tuple(named_diff(f"{DNS_CACHE} {key}", seen.data[key], data[key]) for key in changed)
    return Plan((*update, *steps), warnings=(later,) if stays else (), diffs=diffs)


def _is_address(server: str) -> bool:
    try:
        return not ipaddress.ip_address(server).is_loopback
    except ValueError:
        return False


def _files(node: Resolver, address: str) -> list[str]:
    return [path for path, servers in node["files"].items() if address in servers]


def _others(node: Resolver, address: str) -> list[str]:
    return [server for server in node["effective"] if server != address and nameservers.is_remote(server)]


def _why_nodes_need_it(seen: Seen, text: str, upstreams: Sequence[str]) -> str:
    if dns_cache.has_own_answers(corefile.parse(text).block):
        return "the nodes use its own zones, hosts or plugins"
    if not all(server == nameservers.RESOLV_CONF or _is_address(server) for server in upstreams):
        return "the nodes cannot ask its upstream servers themselves"
    of_nodes = (name for node in seen.nodes.values() if node for name in node["names"])
    names = sorted({*seen.needed_names(), *of_nodes})
    return f"the nodes resolve {some(names)} through it, which new nodes cannot" if names else ""


def _can_do_without(node: Resolver, address: str, instead: Sequence[str]) -> bool:
    """Without upstream servers of its own, it has asked the node's others, so those are what has worked."""
    required = [node["files"][path] for path in _files(node, address) if not nameservers.FILES[path].optional]
    return bool(instead or (_others(node, address) and all({*servers} - {address} for servers in required)))


def _edit(name: str, node: Resolver, address: str, instead: Sequence[str]) -> Step:
    asked = ", ".join(dict.fromkeys([*instead, *_others(node, address)]))
    reason = f"it asks {asked} instead of {address}, and no longer resolves the names of Services"
    data = {"node": name, "address": address, "instead": list(instead)}
    return Step(EDIT, f"the resolver of {name} ({', '.join(_files(node, address)) or 'reload'})", reason, data)


def _why_it_stays(seen: Seen, known: Mapping[str, Resolver], address: str) -> str:
    """As the nodes were before this run: a pod that starts during it may still copy the address."""
    for name, node in known.items():
        if address in node["pods"]:
            return f"pods on {name} use it until they are recreated, for example by a reboot: {node['pods'][address]}"
    for name, node in known.items():
        reasons = {
            f"the kubelet of {name} gives it to new pods": address in node["kubelet"],
            f"it is a nameserver of {name}": address in node["effective"] or _files(node, address),
            f"dhclient on {name} may restore it as a nameserver until the next reboot": node["old_dhclient"],
            f"the nameservers of some pods on {name} cannot be read": nameservers.UNREADABLE in node["pods"],
        }
        if found := next((reason for reason in reasons if reasons[reason]), ""):
            return found
    if unknown := sorted(name for name, node in seen.nodes.items() if node is None):
        return f"the pods on {some(unknown)} could not be checked"
    objects = seen.mentions(address)
    return f"its address is in {some(objects)}" if objects else ""


def _would_loop(node: Resolver, address: str, *, edited: bool) -> bool:
    """Whether its container on this node may start with its own address as a nameserver."""
    configured = _files(node, address)
    if address in node["cache"] or node["old_dhclient"]:
        return True
    if edited:
        return node["dhclient"] and nameservers.DHCLIENT in map(nameservers.FILES.get, configured)
    return bool(configured) or address in node["effective"]


def _without_loop(seen: Seen, address: str) -> Mapping[str, str]:
    """All nodes share the Corefile. It gets the servers that they have in common, or else those of all."""
    lists = [found for node in seen.nodes.values() if node and (found := _others(node, address))]
    if not lists or None in seen.nodes.values():
        return seen.data
    every = sorted({server for servers in lists for server in servers})
    common = [server for server in every if all(server in servers for servers in lists)]
    return {key: dns_cache.forwarding_to(text, (common or every)[:MOST_UPSTREAMS]) for key, text in seen.data.items()}


def needed_names(services: Iterable[Object], objects: Iterable[Object]) -> set[str]:
    """The Services whose names nodes resolve for these pods, workloads, volumes and storage classes.

    Kubespray gives the nodes the search domains default.svc.DOMAIN and svc.DOMAIN.
    """
    short = {f"{service['metadata']['name']}.{service['metadata']['namespace']}" for service in services}
    found = {name for item in objects for name in _resolved_by_node(item)}
    # The API server has these as its issuer and audience.
    return {name for name in found if _service(name) in short and _service(name) != "kubernetes.default"}


def _service(name: str) -> str:
    """The name and the namespace in it. The name of a pod may come before them."""
    start, is_full = nameservers.SERVICE_SUFFIX.subn("", name)
    return ".".join(start.split(".")[-2:]) if is_full else name


def _resolved_by_node(item: Object) -> set[str]:
    """Registries, storage servers, and any name in a pod that has the node's nameservers."""
    pod = _pod(item)
    containers = [*pod.get("containers", ()), *pod.get("initContainers", ())]
    policy = pod.get("dnsPolicy", "ClusterFirst")
    as_node = policy == "Default" or (policy == "ClusterFirst" and pod.get("hostNetwork"))
    registries = [found[1] for spec in containers if (found := re.match(r"([^/]*[.:][^/]*)/", spec.get("image", "")))]
    volumes = [{kind: volume[kind] for kind in _REMOTE if kind in volume} for volume in (*pod.get("volumes", ()), pod)]
    servers = [*registries, *(volume["nfs"]["server"] for volume in volumes if "nfs" in volume)]
    text = json.dumps([registries, volumes, item.get("parameters"), containers if as_node else None])
    return nameservers.host_names(text) | {
        f"{server.partition(':')[0]}.default" for server in servers if "." not in server
    }


def _pod(item: Object) -> Object:
    """The pod spec of a workload, or the spec of another object."""
    spec = item.get("spec") or {}
    inner = spec.get("jobTemplate") or spec.get("template")
    return _pod(inner) if inner else spec


def mentions(address: str, objects: Iterable[tuple[str, Object]]) -> Iterator[str]:
    """The objects, each with its resource, that have the address in a pod spec or in their data."""
    pattern = re.compile(rf"(?<![\d.]){re.escape(address)}(?!\d)")
    for resource, item in objects:
        name, namespace = item["metadata"]["name"], item["metadata"].get("namespace")
        # The ConfigMaps of this collection are records.
        own = namespace == NAMESPACE and name.startswith((DNS_CACHE, "kubeops-"))
        if not own and pattern.search("\n".join([json.dumps(_pod(item)), *(item.get("data") or {}).values()])):
            yield f"{resource}/{namespace}/{name}"
