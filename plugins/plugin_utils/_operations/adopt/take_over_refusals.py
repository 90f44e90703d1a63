# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which clusters cannot be taken over."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._etcd import access
from ....module_utils._kube.kubeconfig import is_loopback
from ....module_utils._kubeadm import by_hand
from ..._inventory.cluster_nodes import node_names
from ..._inventory.kubespray import names as kubespray
from ..._inventory.schema import CONTROL_PLANE
from ..._run.host import Host
from ..windows.linux_only import windows_workers
from . import etcd_hosts
from .take_over_hosts import behind_nginx, linux_nodes

PAGE = "docs/coming_from_kubespray.md"
# The take-over replaces these. Kubespray gives each node its own values.
ETCD_CLIENT = ("etcd-servers", "etcd-cafile", "etcd-certfile", "etcd-keyfile")
PAIR = 2


def refuse_first(problems: Iterator[tuple[Any, str, str]], rule: str) -> None:
    """Each problem is a condition, the evidence and the fix."""
    for failed, seen, fix in problems:
        if failed:
            raise Refusal("the cluster cannot be taken over", seen, f"{fix}; see {PAGE}", rule=rule)


def refuse_request(host: Host) -> None:
    """What the inventory and the node facts rule out."""
    refuse_first(_request_problems(host), "take_over.request")
    refuse_first(_variants(host), "take_over.variant")


def _request_problems(host: Host) -> Iterator[tuple[Any, str, str]]:
    theirs = host.group("etcd") and kubespray.control_planes(host["groups"])
    yield theirs, "this is Kubespray's inventory", "use the inventory that adopt_cluster wrote"
    absent = [name for name in etcd_hosts.machines(host) if name not in host["ansible_play_hosts"]]
    yield absent, f"the run leaves out {some(absent)}", "run it without --limit, and with every node up"
    others = [name for name in linux_nodes(host) if host.node_of(name)["kubernetes"]["state"] != "complete"]
    yield others, f"not a working node: {some(others)}", "repair it, or add it to the inventory after the take-over"
    bare = [name for name in linux_nodes(host) if host.hostvars[name].get("kubeops_package_source") == "preinstalled"]
    seen = f"kubeops_package_source is preinstalled for {some(bare)}, so nodes could not be added or upgraded"
    yield bare, seen, "set it to repository or bundle in the inventory"


def _variants(host: Host) -> Iterator[tuple[Any, str, str]]:
    keep = "keep managing it with the inventory as it is"
    yield windows_workers(host), "it has Windows workers", keep
    others = [name for name in linux_nodes(host) if (host.node_of(name)["runtime"] or {}).get("name") != "containerd"]
    yield others, f"the container runtime of {some(others)} is not containerd", keep
    events = "etcd-servers-overrides" in (host.get("kubeops_api_server_extra_args") or {})
    yield events, "it has a separate etcd for Events", keep
    systems = {name: (host.node_of(name).get("os") or {}).get("pretty_name", "") for name in etcd_hosts.machines(host)}
    immutable = [name for name, system in systems.items() if "CoreOS" in system or "Flatcar" in system]
    yield immutable, f"the operating system of {some(immutable)} cannot install packages", keep
    port = int(host.setting("kubeops_api_port"))
    proxied = {name: host.node_of(name)["kubernetes"].get("server") or "" for name in behind_nginx(host)}
    elsewhere = [name for name, url in proxied.items() if is_loopback(url) and urlsplit(url).port != port]
    fix = "run Kubespray without loadbalancer_apiserver_port first"
    yield elsewhere, f"the proxy on {some(elsewhere)} does not listen on the API's port {port}", fix


def cluster_problems(host: Host, found: Mapping[str, Mapping[str, Any]]) -> Iterator[tuple[Any, str, str]]:
    """What the nodes' settings rule out."""
    cluster = found[host.group(CONTROL_PLANE)[0]]["cluster"]
    yield not any(node["kubespray"] for node in found.values()), "Kubespray installed no node", "run create_cluster"
    unknown = sorted({*cluster["nodes"]} - set(node_names(linux_nodes(host), host.hostvars)))
    yield unknown, f"{some(unknown)} would lose the API", "add every node of the cluster to the inventory"
    yield cluster["calico_uses_etcd"], "Calico stores its data in etcd", "migrate it to the Kubernetes datastore first"
    started = [name for name in found if (host.node_of(name).get("installation") or {}).get("start_overridden")]
    yield started, f"a drop-in sets the kubelet's ExecStart on {some(started)}", "move its flags to kubelet.env"


def manual_problems(host: Host) -> Iterator[tuple[Any, str, str]]:
    """For a cluster without patches."""
    manual = "; ".join(by_hand.lines(by_hand.read(manual_settings(host.live.get("manual") or {}))))
    fix = "set kubeops_manual_settings to keep or drop. Anything but flags and volumes is kept only by kubeops_patches"
    yield manual, f"static pods were edited manually: {manual}", fix


def manual_settings(manual: Mapping[str, Mapping[str, Mapping[str, Any]]]) -> dict[str, dict[str, dict[str, Any]]]:
    """Manual edits, apart from the API servers' way to etcd."""

    def others(found: by_hand.Settings) -> by_hand.Settings:
        flags = {name: values for name, values in found.flags.items() if name not in ETCD_CLIENT}
        volumes = {name: volume for name, volume in found.volumes.items() if "etcd-certs" not in name}
        return by_hand.Settings(flags, volumes, found.others)

    nodes = by_hand.read(manual).items()
    return {
        node: {name: others(values).as_dict() for name, values in own.items() if others(values)} for node, own in nodes
    }


def etcd_problems(
    addresses: Mapping[str, str], services: Mapping[str, Mapping[str, Any]], stacked: Sequence[str]
) -> Iterator[tuple[Any, str, str]]:
    """addresses: of the control planes. services: those with etcd.service. stacked: those with the static pod."""
    fix = "only an etcd with one member on each control plane node can be taken over"
    without = [name for name in addresses if name not in (*services, *stacked)]
    yield without, f"no etcd member runs on {some(without)}", fix
    hosts = {access.url(address, access.PEER_PORT): name for name, address in addresses.items()}
    for found in list(services.values())[:1]:
        members = {
            member["name"] or member["id"]: (hosts.get(member["peer_urls"][0]), member) for member in found["members"]
        }
        apart = [name for name, (host, _member) in members.items() if host is None]
        yield apart, f"the etcd members {some(apart)} are not at the address of a control plane node", fix
        pair = "add a third control plane node with Kubespray first"
        yield len(members) == PAIR, "etcd has two members, and has no quorum while one restarts", pair
        interrupted = [name for name, service in services.items() if service["interrupted"]]
        down = [name for name, (host, member) in members.items() if not member["healthy"] and host not in interrupted]
        yield down, f"the etcd members {some(down)} are not healthy", "repair them first"
