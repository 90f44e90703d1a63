# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans a change of a node's IP address (pure).

A control plane node keeps its etcd member, its data and its Node object. Removing and rejoining it would copy all data,
leave etcd with fewer members meanwhile, and is impossible for the only control plane node.

kubeadm writes the address to the manifests and certificates of etcd and the API server, to kubeconfigs that point to
the node's own API server, and to the kubelet flag --node-ip.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from urllib.parse import urlsplit

from ..._core import paths
from ..._core.ip import as_address, bracket
from ..._core.plan import Plan, Refused, Step
from ..._host.systemd import environment
from ..._kube import static_pod
from ..._kubeadm import kubelet_flags
from ..._network.cni.installed import MOVE_CILIUM

CERTIFICATE = "certificate"
MEMBER = "member"
MANIFEST = "manifest"
KUBECONFIG = "kubeconfig"
KUBELET = "kubelet"
RESTART = "restart"

_LOOPBACK = ("127.0.0.1", "::1")
ETCD, API_SERVER = "etcd", "kube-apiserver"
FLANNEL, CILIUM = "flannel", "cilium"
# Matches a complete address, not part of a longer one: IPv4, IPv6.
_WHOLE = (r"(?<![0-9.]){}(?![0-9]|\.[0-9])", r"(?<![0-9A-Fa-f:]){}(?![0-9A-Fa-f:])")


@dataclass(frozen=True)
class Node:
    """What a node has.

    Attributes:
        present: addresses of the machine.
        registered: InternalIPs of its Node; empty if the API is unreachable.
        flannel: address at which flannel tells other nodes to find its pods; empty without flannel.
        cilium: the same for Cilium, with one address for each IP family.
        cilium_server: address at which its Cilium agent reaches the API; empty if that is the Service's.
        kubelet_flags: text of kubeadm's file.
        other_node_ip: value and source of a --node-ip flag that overrides kubeadm's; empty if there is none.
        manifests: text by component; empty on a worker.
        servers: URL by kubeconfig, as kubelet or scheduler.
        certificates: addresses by certificate, as apiserver or etcd/peer.
        unsigned: certificates whose CA keeps its key elsewhere.
        serves: its API server answers at the address that it has by now; true on a worker.
        peer_urls: its etcd member's peer URLs; None if no member responds.
    """

    present: frozenset[str]
    registered: tuple[str, ...] = ()
    flannel: str = ""
    kubelet_flags: str = ""
    manifests: Mapping[str, str] = field(default_factory=dict)
    servers: Mapping[str, str] = field(default_factory=dict)
    certificates: Mapping[str, Sequence[str]] = field(default_factory=dict)
    peer_urls: Sequence[str] | None = None
    unsigned: tuple[str, ...] = ()
    serves: bool = True
    other_node_ip: Mapping[str, str] = field(default_factory=dict)
    cilium: Sequence[str] = ()
    cilium_server: str = ""


def plan(addresses: Sequence[str], endpoint: str, seen: Node) -> Plan:
    """Move a node to these addresses. Its API server and etcd member use the first one.

    endpoint: the control plane endpoint as host:port; empty if none is set.
    """
    refusals = (
        *_absent(addresses, seen),
        *_other_family(addresses[0], seen),
        *_endpoint_goes(addresses[0], endpoint, seen),
        *_cilium_server_goes(addresses[0], seen),
        *_unsigned(addresses[0], seen),
        *_overridden(addresses, seen),
    )
    if refusals:
        return Plan(refusals=refusals)
    steps = [*_control_plane(addresses[0], endpoint, seen), *_kubelet(addresses, seen), *_flannel(seen)]
    steps += [Step(RESTART, CILIUM, f"Cilium advertises {old}") for old in outdated(seen.cilium, addresses)[:1]]
    return Plan(tuple(steps), before=_shown(seen.registered, steps), after=_shown(addresses, steps))


def moved(text: str, old: str, new: str) -> str:
    """Replace the node's address in a manifest. The addresses in --etcd-servers are kept."""
    whole = _WHOLE[":" in old].format(re.escape(old))
    lines = text.splitlines(keepends=True)
    return "".join(line if "--etcd-servers=" in line else re.sub(whole, new, line) for line in lines)


def with_node_ip(flags: str, addresses: Sequence[str]) -> str:
    """Return the file of kubelet flags with these addresses. A kubelet that listens on the old one follows."""
    wanted, live = f"--node-ip={','.join(addresses)}", environment.flags_in(flags)
    old = kubelet_flags.values(live, "node-ip")
    changes = {f"--node-ip={value}": wanted for value in old}
    changes.update({f"--address={value.partition(',')[0]}": f"--address={addresses[0]}" for value in old})
    changed = [changes.get(flag, flag) for flag in live] if old else [*live, wanted]
    return kubelet_flags.as_file(changed) if flags and changed != live else flags


def own_addresses(manifests: Mapping[str, str]) -> dict[str, str]:
    """The address in each manifest that has one."""
    pods = {name: static_pod.parse(text) for name, text in manifests.items()}
    found = {
        ETCD: urlsplit(pods[ETCD].argument("initial-advertise-peer-urls")).hostname if ETCD in pods else "",
        API_SERVER: pods[API_SERVER].argument("advertise-address") if API_SERVER in pods else "",
    }
    return {name: address for name, address in found.items() if address}


def peer_url(address: str, manifest: str) -> str:
    """The peer URL of this node's etcd member at the new address, with its current port."""
    port = urlsplit(static_pod.parse(manifest).argument("initial-advertise-peer-urls")).port
    return f"https://{bracket(address)}:{port}"


def server(address: str, url: str) -> str:
    """The same URL at another address."""
    return f"https://{bracket(address)}:{urlsplit(url).port}"


def _control_plane(address: str, endpoint: str, seen: Node) -> list[Step]:
    """Certificates come first, before clients use the new address. etcd comes before the API server."""
    own = own_addresses(seen.manifests)
    steps = [
        Step(CERTIFICATE, f"{paths.PKI}/{name}.crt", f"it has no SAN for {address}", {"name": name})
        for name in _unnamed(address, seen)
    ]
    steps += [
        Step(
            MANIFEST,
            f"{paths.MANIFESTS}/{name}.yaml",
            f"it uses the address {own[name]}",
            {"name": name, "old": own[name], "away": not seen.serves},
        )
        for name in (ETCD, API_SERVER)
        if name in own and not _same(own[name], address)
    ]
    steps += _member(address, seen, before=any(step.data["name"] == ETCD for step in steps if step.action == MANIFEST))
    steps.sort(key=_place)
    return steps + [
        Step(
            KUBECONFIG,
            f"{paths.KUBERNETES}/{name}.conf",
            f"it points to {url}",
            {"name": name, "url": server(address, url)},
        )
        for name, url in seen.servers.items()
        if url != f"https://{endpoint}" and _was_own(urlsplit(url).hostname or "", address, seen)
    ]


def _place(step: Step) -> int:
    """Update the peer URL before the member moves, if any member is reachable."""
    if step.action == MEMBER:
        return 1 if step.data["told_before"] else 3
    return 0 if step.action == CERTIFICATE else 2


def _member(address: str, seen: Node, *, before: bool) -> list[Step]:
    if ETCD not in seen.manifests:
        return []
    wanted = peer_url(address, seen.manifests[ETCD])
    if seen.peer_urls is None and not before:
        return []
    if seen.peer_urls is not None and list(seen.peer_urls) == [wanted]:
        return []
    where = ", ".join(seen.peer_urls or ()) or "another address"
    data = {"name": ETCD, "url": wanted, "told_before": seen.peer_urls is not None}
    return [Step(MEMBER, wanted, f"etcd lists this member at {where}", data)]


def _kubelet(addresses: Sequence[str], seen: Node) -> list[Step]:
    flags = with_node_ip(seen.kubelet_flags, addresses)
    if flags != seen.kubelet_flags:
        return [Step(KUBELET, paths.KUBELET_FLAGS, "the kubelet's --node-ip differs", {"text": flags})]
    if seen.registered and not _same(seen.registered[0], addresses[0]):
        return [
            Step(KUBELET, paths.KUBELET_FLAGS, f"the Node has the InternalIP {seen.registered[0]}", {"text": flags})
        ]
    return []


def _flannel(seen: Node) -> list[Step]:
    """flannel picks its address at startup, and keeps it."""
    if not seen.flannel or seen.flannel in seen.present:
        return []
    return [Step(RESTART, FLANNEL, f"flannel advertises {seen.flannel}, an address that the machine no longer has")]


def outdated(advertised: Sequence[str], addresses: Sequence[str]) -> list[str]:
    """Cilium reads the Node's addresses only at startup (mutableFieldsEqual in its pkg/node/sync)."""
    return [old for old in advertised for new in addresses if (":" in old) == (":" in new) and not _same(old, new)]


def _absent(addresses: Sequence[str], seen: Node) -> list[Refused]:
    missing = [address for address in addresses if not any(_same(address, present) for present in seen.present)]
    if not missing:
        return []
    return [
        Refused(
            "node.address",
            f"the machine has no address {', '.join(missing)}; it has {', '.join(sorted(seen.present))}",
            "kubeops_node_ip",
            "configure the new address on the machine first, and keep the old one until this playbook has finished",
        )
    ]


def _overridden(addresses: Sequence[str], seen: Node) -> list[Refused]:
    other, wanted = seen.other_node_ip, ",".join(addresses)
    if not other or other["value"].partition(",")[0] in (addresses[0], "0.0.0.0", "::"):
        return []
    evidence = (
        f"the kubelet gets --node-ip={other['value']} from {other['source']}, which this playbook does not change"
    )
    return [Refused("node.node_ip_flag", evidence, "kubeops_node_ip", f"set --node-ip={wanted} there, then run again")]


def _other_family(address: str, seen: Node) -> list[Refused]:
    old = next(iter(own_addresses(seen.manifests).values()), address)
    if (":" in old) == (":" in address):
        return []
    evidence = f"{old} and {address} are in different IP families; etcd and the API server cannot change their family"
    return [Refused("node.family", evidence, "kubeops_node_ip", "list an address of the current IP family first")]


def _unnamed(address: str, seen: Node) -> list[str]:
    """The certificates without a SAN for the address."""
    return [name for name, names in seen.certificates.items() if not any(_same(address, known) for known in names)]


def _unsigned(address: str, seen: Node) -> list[Refused]:
    missing = [name for name in _unnamed(address, seen) if name in seen.unsigned]
    if not missing:
        return []
    files = ", ".join(f"{paths.PKI}/{name}.crt" for name in missing)
    return [
        Refused(
            "node.certificate",
            f"no SAN for {address} in {files}, and the CA key is not on this node",
            "kubeops_node_ip",
            f"have your CA sign certificates that also have a SAN for {address}, and replace these files",
        )
    ]


def _endpoint_goes(address: str, endpoint: str, seen: Node) -> list[Refused]:
    """Refuse if the old address is the control plane endpoint."""
    old = [known for known in own_addresses(seen.manifests).values() if not _same(known, address)]
    host = urlsplit(f"//{endpoint}").hostname or ""
    if not old or (host and not any(_same(host, known) for known in old)):
        return []
    return [
        Refused(
            "node.endpoint",
            f"clients reach the API at {endpoint or old[0]}, which is the address being replaced",
            "kubeops_endpoint",
            "move the endpoint to a virtual address or a DNS name first: set kubeops_endpoint, and run move_endpoint",
        )
    ]


def _cilium_server_goes(address: str, seen: Node) -> list[Refused]:
    """If the machine has already lost the address, Cilium cannot be changed before the API server has moved."""
    old = own_addresses(seen.manifests).get(API_SERVER, address)
    if _same(old, address) or old not in seen.present or not _same(old, seen.cilium_server):
        return []
    evidence = f"Cilium reaches the API at {old}, which is the address being replaced"
    return [Refused("node.cilium", evidence, "kubeops_cilium", MOVE_CILIUM)]


def _was_own(host: str, address: str, seen: Node) -> bool:
    """Whether a kubeconfig points to an earlier address of this node. The etcd certificate lists no other node."""
    names = seen.certificates.get("etcd/peer") or seen.certificates.get("apiserver", ())
    return any(_same(host, name) for name in names) and not any(_same(host, known) for known in (*_LOOPBACK, address))


def _shown(addresses: Sequence[str], steps: Sequence[Step]) -> dict[str, list[str]]:
    return {"addresses": list(addresses)} if steps else {}


def _same(address: str, other: str) -> bool:
    return (as_address(address) or address) == (as_address(other) or other)
