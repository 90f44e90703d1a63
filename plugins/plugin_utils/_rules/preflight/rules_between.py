# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules that concern all nodes together, and rules about connectivity (pure)."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from ....module_utils._core.finding import ERROR, WARNING, Finding, some
from ....module_utils._version import kubeadm
from ....module_utils._version.releases import OLDEST, RECOMMENDED
from ..._inventory.suggestions import write
from .. import runtime_upstream
from ..inventory import rules_version
from . import targets
from .model import Observed, Thresholds

if TYPE_CHECKING:
    from ....module_utils._core.node_model import NodeFacts

CUT_OFF = ("filtered", "unreachable")


def unreachable(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Hosts of the play that are unreachable.

    A new cluster needs all control planes and etcd hosts, and at least one load balancer, because the first kubelet
    connects through the endpoint.
    """
    if not observed.unreachable:
        return
    needed = {*observed.inventory.control_planes, *observed.inventory.group("etcd")}
    balancers = {*filter(observed.inventory.balances, observed.inventory.load_balancers)}
    if balancers <= {*observed.unreachable}:
        needed |= balancers
    missing = [host for host in observed.unreachable if host in needed]
    fatal = bool(missing) and not observed.cluster_exists
    message = "Ansible could not reach the host, so it is skipped"
    if fatal:
        message = f"Ansible could not reach the host, and the cluster cannot be created without {some(missing)}"
    yield Finding(
        "hosts.unreachable",
        ERROR if fatal else WARNING,
        message,
        "start the host, or correct ansible_host and the SSH settings. To skip it, use --limit",
        hosts=observed.unreachable,
    )


def identities(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Cloned machines: kubelets and the pod network tell nodes apart by these.

    https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/install-kubeadm/
    """
    for rule, label, read, fix in IDENTITIES:
        owners: dict[str, list[str]] = {}
        for host, facts in observed.machines():
            value = read(observed, host, facts)
            if value:
                owners.setdefault(value, []).append(host)
        for value, hosts in owners.items():
            if len(hosts) > 1:
                message = f"{some(hosts)} have the same {label}: {value}"
                yield Finding(rule, ERROR, message, fix, hosts=tuple(hosts))


def _hostname(observed: Observed, host: str, facts: NodeFacts) -> str:
    return str(facts.get("hostname") or "")


def _machine_id(observed: Observed, host: str, facts: NodeFacts) -> str:
    return str(facts.get("machine_id") or "")


def _product_uuid(observed: Observed, host: str, facts: NodeFacts) -> str:
    """System containers share their machine's."""
    return "" if facts.get("container") else str(facts.get("product_uuid") or "")


def _mac(observed: Observed, host: str, facts: NodeFacts) -> str:
    """Of the interface that carries the node's address."""
    node_ips = observed.inventory.node_ips(host)
    entries = facts.get("addresses") or ()
    return next((str(entry["mac"]) for entry in entries if entry["address"] in node_ips), "")


Reader = Callable[[Observed, str, "NodeFacts"], str]
IDENTITIES: tuple[tuple[str, str, Reader, str], ...] = (
    ("nodes.hostname", "host name", _hostname, "give each host a unique name with hostnamectl set-hostname"),
    (
        "nodes.machine_id",
        "machine-id",
        _machine_id,
        "on hosts that have not joined, empty /etc/machine-id, run systemd-machine-id-setup, then reboot. DHCP may "
        "then assign another address, so remove a node from the cluster first",
    ),
    ("nodes.product_uuid", "product_uuid", _product_uuid, "give each virtual machine a unique UUID"),
    ("nodes.mac", "MAC address", _mac, "give each virtual machine a unique MAC address"),
)


def time_offsets(observed: Observed, limits: Thresholds) -> Iterator[Finding]:
    """Each node's offset to the controller is an interval. Only skew that latency cannot explain counts."""
    hosts = [*(host for host, _facts in observed.machines()), *(host for host, _seen in observed.windows())]
    known = {host: offset for host in hosts if (offset := (observed.facts[host].get("time") or {}).get("offset"))}
    for host, seconds in wrong_clocks(known, limits.time_offset).items():
        yield Finding(
            "nodes.time_offset",
            ERROR,
            f"the clock is at least {abs(seconds):.1f} s {'ahead of' if seconds > 0 else 'behind'} the other nodes'; "
            "new certificates may be rejected as not yet valid, and leases may expire early",
            "synchronise the clock (chrony, systemd-timesyncd), or raise preflight_time_offset",
            hosts=(host,),
            variable="preflight_time_offset",
            value=f"{limits.time_offset:g}",
        )


def wrong_clocks(offsets: Mapping[str, Sequence[float]], allowed: float) -> dict[str, float]:
    """Hosts whose clock differs from the majority, with the seconds it is ahead. The controller breaks a tie."""
    if not offsets:
        return {}
    order = sorted(offsets.values(), key=sum)
    usual = min(order[(len(order) - 1) // 2], order[len(order) // 2], key=lambda offset: abs(sum(offset)))
    ahead = {host: _ahead(offset, usual) for host, offset in offsets.items()}
    wrong = {host: seconds for host, seconds in ahead.items() if abs(seconds) > allowed}
    if wrong:
        return wrong
    # Each is near enough to most, and two of them are too far from each other.
    last, first = max(offsets, key=lambda host: offsets[host][0]), min(offsets, key=lambda host: offsets[host][1])
    apart = _ahead(offsets[last], offsets[first])
    return {last: apart, first: -apart} if apart > allowed else {}


def _ahead(offset: Sequence[float], other: Sequence[float]) -> float:
    """By how much at least one clock is ahead of the other; negative behind it, 0 where they may be the same."""
    return max(offset[0] - other[1], 0.0) or min(offset[1] - other[0], 0.0)


def root(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """All other modules need root."""
    for host, facts in observed.machines():
        if facts.get("root") is False:
            yield Finding(
                "node.root",
                ERROR,
                "Ansible does not have root privileges on the host",
                "run with --become, or set ansible_become: true for the hosts",
                hosts=(host,),
                variable="ansible_become",
            )


def one_cluster(observed: Observed, _limits: Thresholds) -> Iterator[Finding]:
    """All nodes trust the same CA. The server URL proves nothing: a control plane's kubelet uses its own address."""
    members: dict[str, list[str]] = {}
    for host, _facts in observed.nodes():
        authority = str(observed.kubernetes(host).get("cluster_ca") or "")
        if authority and observed.state(host) == "complete":
            members.setdefault(authority, []).append(host)
    if len(members) > 1:
        parts = " and ".join(some(hosts) for hosts in members.values())
        yield Finding(
            "nodes.two_clusters",
            ERROR,
            f"the nodes belong to {len(members)} clusters with different certificate authorities: {parts}",
            "list only the nodes of one cluster in the inventory, or remove the other nodes from their cluster first",
            hosts=tuple(host for hosts in members.values() for host in hosts),
        )


def lost_control_plane(observed: Observed, _limits: Thresholds) -> Iterator[Finding]:
    """kubeadm init runs on the first host. Unless the workers' CA was copied there, they would not trust it."""
    planes = [observed.kubernetes(host) for host in observed.inventory.control_planes]
    empty = all(plane.get("state") == "absent" for plane in planes)
    joined = tuple(host for host, _facts in observed.nodes() if observed.state(host) == "complete")
    trusted = {ca for host in joined if (ca := observed.kubernetes(host).get("cluster_ca"))}
    if planes and empty and joined and planes[0].get("cluster_ca") not in trusted and not observed.rebuilding:
        yield Finding(
            "nodes.control_plane_lost",
            ERROR,
            "the worker belongs to a cluster, but all control plane hosts are empty, so a new cluster would be created",
            "if that cluster's control plane is lost, run the playbook rebuild_cluster with a backup; if it runs on "
            "other hosts, add them to the group control_plane; to discard the cluster, run the playbook reset_cluster",
            hosts=joined,
        )


def old_version(observed: Observed, _limits: Thresholds) -> Iterator[Finding]:
    """An old version is only for clusters that have it already, and its kubeadm may need crictl."""
    version = rules_version.wanted(observed.inventory)
    if version is None or version.line >= OLDEST:
        return
    if not observed.cluster_exists and not observed.rebuilding and _are_all_empty(observed):
        message = f"is older than {OLDEST}, the oldest minor version for a new cluster"
        fix = f"use a supported minor version: write kubeops_version: {RECOMMENDED}"
        yield Finding("version.too_old", ERROR, message, fix, variable="kubeops_version", value=str(version))
    elif kubeadm.of(str(version)).needs_crictl and (hosts := _without_crictl(observed)):
        message = f"kubeadm {version} needs crictl, which the node lacks and the run would not install"
        fix = "install crictl on the node, or add it to the bundle with build_bundle and bundle_crictl_version"
        yield Finding("node.crictl", ERROR, message, fix, hosts=hosts)


def _are_all_empty(observed: Observed) -> bool:
    """A control plane node that is down may still be partial. lost_control_plane and the plan report that."""
    return all(observed.state(host) == "absent" for host in observed.facts)


def _without_crictl(observed: Observed) -> tuple[str, ...]:
    """Hosts that will join. The package kubeadm depends on cri-tools."""
    bundle = observed.around.bundle
    bundled = isinstance(bundle, Mapping) and any(file.get("name") == "crictl" for file in bundle.get("files", ()))
    sources = ("repository", "bundle") if bundled else ("repository",)
    return tuple(
        host
        for host, facts in observed.nodes()
        if observed.state(host) != "complete"
        and "crictl" not in (facts.get("binaries") or {})
        and observed.inventory.value("kubeops_package_source", host) not in sources
    )


def unfinished_rotation(observed: Observed, _limits: Thresholds) -> Iterator[Finding]:
    """kubeadm join copies ca.crt with both CAs, with which the controller manager does not start."""
    new = tuple(
        host for host, _facts in observed.nodes() if observed.is_control_plane(host) and not observed.works(host)
    )
    if new and observed.rotating_ca:
        message = "a control plane node cannot join while a CA rotation is unfinished"
        fix = (
            "take the host out of the inventory, run rotate_ca again to finish the rotation, then add the host. If it "
            "has joined before, run repair_cluster or remove_node first"
        )
        yield Finding("rotation.unfinished", ERROR, message, fix, hosts=new)


def paths(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Every port that will be needed can be reached; refused means that nobody listens yet, which is fine.

    A peer that this run has not seen (--limit) may be down, and a node can join without it:
    that is a warning, as long as some other peer can be reached.
    """
    seen = {host for host, _facts in observed.machines()}
    for host, found in observed.reachability.items():
        peers = [entry for entry in found.get("peers", ()) if entry["host"] not in observed.unreachable]
        blocked: dict[tuple[str, str], list[str]] = {}
        for entry in peers:
            # The verification connects to the kubelets after the run has updated their filters.
            admitted_later = observed.kubelets_filter and entry.get("port") == targets.KUBELET
            if entry["result"] in CUT_OFF and not admitted_later:
                udp = "/udp" if entry.get("protocol") == "udp" else ""
                port = "IP-in-IP (IP protocol 4)" if entry.get("protocol") == "ipip" else f"{entry['port']}{udp}"
                blocked.setdefault((entry["host"], entry["address"]), []).append(port)
        cut_off_from_all = {peer for peer, _address in blocked} == {entry["host"] for entry in peers}
        for (peer, address), ports in blocked.items():
            opened = observed.opens_firewall(peer)  # a cloud's security group may block the ports too
            yield Finding(
                "nodes.path",
                ERROR if (peer in seen or cut_off_from_all) and not opened else WARNING,
                f"cannot reach {peer} ({address}) on port {', '.join(ports)}",
                (f"this run opens the firewall on {peer}; " if opened else "")
                + "open the ports in the firewalls between them"
                + ("" if peer in seen else f"; or start {peer}, which this run has not reached"),
                hosts=(host,),
            )


def names(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The endpoint's DNS name resolves on every node."""
    for host, found in observed.reachability.items():
        for entry in found.get("names", ()):
            if not entry["addresses"]:
                yield Finding(
                    "nodes.name_resolution",
                    ERROR,
                    f"the name {entry['name']} does not resolve on the node",
                    "correct the DNS of the nodes, or use an address",
                    hosts=(host,),
                    variable="kubeops_endpoint",
                    value=entry["name"],
                )


def vip_name(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """An endpoint given by name has to lead to the virtual address."""
    vip = str(observed.inventory.value("kubeops_vip") or "")
    for host, found in observed.reachability.items():
        for entry in found.get("names", ()):
            if vip and entry["addresses"] and vip not in entry["addresses"]:
                yield Finding(
                    "nodes.vip_name",
                    ERROR,
                    f"{entry['name']} resolves to {', '.join(entry['addresses'])}, not to the virtual address",
                    "correct the DNS record, or kubeops_vip",
                    hosts=(host,),
                    variable="kubeops_vip",
                    value=vip,
                )


def sources(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """New nodes can reach the hosts that packages and images come from."""
    for host, found in observed.reachability.items():
        purposes = targets.default_sources(observed.inventory, host)
        for entry in found.get("sources", ()):
            purpose = purposes.get(entry["source"], "")
            level = _source_level(observed, host, purpose)
            if entry["result"] != "open" and level:
                yield Finding(
                    "nodes.source",
                    level,
                    f"cannot connect to {entry['source']} ({entry['result']}){purpose and f' to download {purpose}'}",
                    "allow the connection, set kubeops_https_proxy, or use a mirror or a bundle (docs/bundle.md)",
                    hosts=(host,),
                    variable="kubeops_package_source",
                    value=str(observed.inventory.value("kubeops_package_source")),
                )


def _source_level(observed: Observed, host: str, purpose: str) -> str:
    """Empty if the host does not need the source, and a warning if it may have another one.

    Images may be preloaded or mirrored. A live cluster may use the distribution's runtime, and some distributions have
    CRI-O or cri-dockerd.
    """
    if purpose == targets.RUNTIME_PACKAGES:
        facts, name = observed.facts.get(host, {}), observed.inventory.value("kubeops_container_runtime", host)
        if (facts.get("runtime") or {}).get("name") == name:
            return ""
        if name != "containerd":
            return WARNING
        if not runtime_upstream.containerd(facts.get("os") or {}):
            return ""
    if purpose == targets.NVIDIA_TOOLKIT:
        found = observed.facts.get(host, {}).get("nvidia") or {}
        return "" if found.get("toolkit") or found.get("operator") else WARNING
    optional = purpose in (targets.POD_NETWORK_IMAGES, targets.NVIDIA_PLUGIN) or (purpose and observed.cluster_exists)
    return WARNING if optional else ERROR


def unread(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Facts that could not be gathered. Without some, no step knows whether the node is new, or what to install."""
    for host, facts in observed.machines():
        for name, reason in (facts.get("notes") or {}).items():
            needed = name in ("kubernetes", "os")
            yield Finding(
                "nodes.unread",
                ERROR if needed else WARNING,
                f"the fact {name} could not be read on the node ({_one_line(reason)})",
                "correct that error on the node" + ("" if needed else "; until then, its checks are skipped"),
                hosts=(host,),
            )


def blank_pod_subnet(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Other rules read a null as the default, but kubeadm would assign no pod CIDRs. made_with guards live clusters."""
    inventory, name = observed.inventory, "kubeops_pod_subnet"
    blank = any(inventory.variables.get(host, {}).get(name, "") is None for host in inventory.control_planes)
    if blank and not observed.cluster_exists and inventory.value("kubeops_cni") != "none":
        yield Finding("variables.blank", ERROR, "has no value", write(name, inventory.value(name)), variable=name)


def _one_line(reason: Any) -> str:
    return " ".join(str(reason).split())[:160]


RULES = (
    unreachable,
    root,
    identities,
    time_offsets,
    one_cluster,
    lost_control_plane,
    old_version,
    unfinished_rotation,
    paths,
    names,
    vip_name,
    sources,
    unread,
    blank_pod_subnet,
)
