# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides what a reset removes from a machine, and in which order (pure).

Nothing is deleted while it may be in use: first units, then pods, Cilium's programs, the pods' mounts, the network,
and files. The files that identify the machine's role are deleted last, so that an interrupted run can resume.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from ..._core.plan import Plan, Refused, Step
from ..._host.systemd.unit import UnitState
from ..etcd_instance import unit as etcd_unit
from . import cilium, firewall, kubelet_root, mounts, ownership

STOP, REMOVE, UNMOUNT, DELETE, EDIT = "stop", "remove", "unmount", "delete", "edit"
INTERFACE, ADDRESSES, ROUTES = "delete interface", "delete addresses of", "delete routes of"
RULES, TABLE, SET = "delete rules of", "delete table", "delete set"
SET_ASIDE, DETACH = "set aside", "detach"
CLOSE = "remove the cluster's rules from"
# What may be done together, one after the other.
STAGES = (
    (STOP,),
    (REMOVE,),
    (DETACH,),
    (UNMOUNT,),
    (INTERFACE, ADDRESSES, ROUTES, RULES, TABLE, SET, CLOSE),
    (DELETE, SET_ASIDE, EDIT),
)
_RESTART = "reboot the machine when convenient: {} keeps {} in the kernel until then"
_STATIC = "file"
# Pods in these namespaces are removed after the others, which need them to release their network.
_SYSTEM = ("kube-system", "kube-flannel", "calico-system", "tigera-operator", "cilium")


@dataclass(frozen=True)
class Pod:
    """A pod as the container runtime has it. source: where its kubelet got it from."""

    id: str
    namespace: str
    name: str
    source: str


@dataclass(frozen=True)
class Observed:
    """What a machine has.

    Attributes:
        files: what of ownership.PLACES is there, in that order, after the data of kubeadm's etcd and of our unit.
        etcd_data: what looks like data of etcd elsewhere.
        beside_etcd: other files in kubeadm's data directory for etcd.
        etcd_runs: an etcd that is not a pod uses some of that data.
        kubelet_state: the kubelet's files and directories below its --root-dir, if it has one.
        cni: CNI configurations by path. cni_state: files that CNI plugins keep.
        mounts: mount points in the order in which they were mounted.
        saved: output of iptables-save by the name of the program without "-save".
        tables: of nftables, as "ip kube-proxy". sets: names of ipsets. routes: destination by protocol.
        detaching: the commands that remove what Cilium has attached.
        tunnel_in_use: whether the IP-in-IP interface has an address.
        hosts: content of /etc/hosts. hosts_templates: of cloud-init's templates for it, by path.
        kubelet_unit: content of ownership.LOCAL_KUBELET_UNIT.
        opened: for firewalld and ufw, the plan that removes the rules that this collection added.
    """

    units: Mapping[str, UnitState] = field(default_factory=dict)
    pods: tuple[Pod, ...] = ()
    mounts: tuple[str, ...] = ()
    interfaces: tuple[str, ...] = ()
    detaching: tuple[tuple[str, ...], ...] = ()
    has_tc: bool = True
    tunnel_in_use: bool = False
    routes: tuple[tuple[str, str], ...] = ()
    saved: Mapping[str, str] = field(default_factory=dict)
    tables: tuple[str, ...] = ()
    sets: tuple[str, ...] = ()
    files: tuple[str, ...] = ()
    etcd_data: tuple[str, ...] = ()
    beside_etcd: tuple[str, ...] = ()
    etcd_runs: bool = False
    kubelet_state: tuple[str, ...] = ()
    linked_state: tuple[str, ...] = ()  # see kubelet_root.behind_links
    cni: Mapping[str, str] = field(default_factory=dict)
    cni_state: tuple[str, ...] = ()
    hosts: str = ""
    hosts_templates: Mapping[str, str] = field(default_factory=dict)
    kubelet_unit: str = ""
    opened: Mapping[str, Plan] = field(default_factory=dict)


def make(seen: Observed) -> Plan:
    """All steps; without any, the machine is clean."""
    steps = (
        *_units(seen),
        *_pods(seen),
        *_cilium(seen),
        *_mounts(seen),
        *_network(seen),
        *_firewall(seen),
        *_opened(seen),
        *_files(seen),
    )
    shown = [line for step in steps for line in step.data.get("shown", (f"{step.action} {step.target}",))]
    return Plan(
        steps,
        (*_mounted_elsewhere(seen, steps), *cilium.refusals(seen.files, has_tc=seen.has_tc)),
        before="".join(f"{line}\n" for line in shown),
        warnings=tuple(_warnings(seen)),
    )


def next_stage(plan: Plan) -> tuple[Step, ...]:
    """The steps that come next; after them, the machine is probed again."""
    for actions in STAGES:
        found = tuple(step for step in plan.steps if step.action in actions)
        if found:
            return found
    return ()


def _units(seen: Observed) -> Iterator[Step]:
    for name, file in ownership.UNITS.items():
        unit = seen.units.get(name, UnitState(name))
        if file and file not in seen.files:
            continue
        if unit.enabled or unit.active_state not in ("", "inactive", "failed"):
            runs = "it is enabled" if unit.active_state in ("", "inactive", "failed") else "it is running"
            yield Step(STOP, name, runs, {"enabled": bool(unit.enabled)})


def _pods(seen: Observed) -> Iterator[Step]:
    """One step, as their number changes all the time."""
    if seen.pods:
        shown = [f"{REMOVE} pod {pod.namespace}/{pod.name}" for pod in seen.pods]
        turns = [[pod.id for pod in seen.pods if _turn(pod) == turn] for turn in range(3)]
        data = {"turns": [turn for turn in turns if turn], "shown": shown}
        yield Step(REMOVE, "pods", "the container runtime has pods", data)


def _turn(pod: Pod) -> int:
    return 2 if pod.source == _STATIC else int(pod.namespace in _SYSTEM)


def _cilium(seen: Observed) -> Iterator[Step]:
    if seen.detaching or cilium.LINKS in seen.files:
        shown = [f"{DETACH} Cilium", *map(" ".join, seen.detaching)]
        yield Step(DETACH, "Cilium", "its eBPF programs or routing rules are in use", {"shown": shown})


def _mounted_for_pods(seen: Observed) -> tuple[str, ...]:
    return (*ownership.MOUNTED_FOR_PODS, *seen.kubelet_state, *seen.linked_state)


def _mounts(seen: Observed) -> Iterator[Step]:
    for directory in _mounted_for_pods(seen):
        found = mounts.below(seen.mounts, directory)
        if found:
            shown = [f"{UNMOUNT} {place}" for place in found]
            yield Step(UNMOUNT, f"{directory}/*", "mounted for pods", {"mounts": found, "shown": shown})


def _network(seen: Observed) -> Iterator[Step]:
    found = [name for name in seen.interfaces if ownership.is_interface(name)]
    if ownership.FLANNEL_BRIDGE in seen.interfaces and _has_flannel(seen):
        found = [ownership.FLANNEL_BRIDGE, *found]
    for name in found:
        yield Step(INTERFACE, name, "created by kube-proxy or the pod network")
    if seen.tunnel_in_use and ownership.CALICO_STATE in seen.files:
        yield Step(ADDRESSES, ownership.IPIP_TUNNEL, "set by Calico")
    for protocol in ownership.ROUTE_PROTOCOLS:
        routes = [destination for destination, made_by in seen.routes if made_by == protocol]
        if routes:
            shown = [f"delete route {destination}" for destination in routes]
            data = {"routes": [f"{destination} proto {protocol}" for destination in routes], "shown": shown}
            yield Step(ROUTES, f"protocol {protocol}", "created by the pod network", data)


def _has_flannel(seen: Observed) -> bool:
    return "/run/flannel" in seen.files or any(name.startswith("flannel") for name in seen.interfaces)


def _networks(seen: Observed) -> dict[str, str]:
    """Names of pod networks by the files that configure them."""
    found = {path: ownership.pod_network(text) for path, text in seen.cni.items()}
    return {path: name for path, name in found.items() if name}


def _firewall(seen: Observed) -> Iterator[Step]:
    ours = _networks(seen)
    names, alone = {*ownership.NETWORKS, *ours.values()}, len(ours) == len(seen.cni)
    for program, saved in seen.saved.items():
        for removal in firewall.removals(saved, names, alone):
            shown = [f"{program} -t {removal.table}: {line}" for line in (*removal.rules, *removal.chains)]
            reason = "created by kube-proxy, the kubelet or the pod network"
            yield Step(
                RULES, f"{program} {removal.table}", reason, {"program": program, "removal": removal, "shown": shown}
            )
    for table in seen.tables:
        if table in ownership.TABLES:
            yield Step(TABLE, table, "created by kube-proxy or the pod network")
    for name in seen.sets:
        if ownership.is_set(name):
            yield Step(SET, name, "created by kube-proxy or the pod network")


def _opened(seen: Observed) -> Iterator[Step]:
    for name, plan in seen.opened.items():
        if plan.changed:
            shown = [f"{step.action} {step.target}" for step in plan.steps]
            yield Step(CLOSE, name, "added by this collection", {"plan": plan, "shown": shown})


def _files(seen: Observed) -> Iterator[Step]:
    ours = _networks(seen)
    state = dict.fromkeys(_cni_state(seen, {*ownership.NETWORKS, *ours.values()}))
    data = () if _unmanaged_etcd(seen) else seen.etcd_data
    for path in (*data, *seen.kubelet_state, *state, *ours, *seen.files):
        yield Step(DELETE, path, "created by Kubernetes, its pod network or this collection")
    if ownership.needs_deleted_flags(seen.kubelet_unit):
        yield Step(SET_ASIDE, ownership.LOCAL_KUBELET_UNIT, "it cannot start the kubelet without the deleted files")
    for path, text in {**seen.hosts_templates, ownership.HOSTS: seen.hosts}.items():
        if ownership.without_block(text) != text:
            yield Step(EDIT, path, "it has entries for the cluster's hosts")


def _cni_state(seen: Observed, networks: set[str]) -> Iterator[str]:
    """networks/NAME of host-local, and results/NAME-CONTAINER-INTERFACE of libcni, which come and go with pods."""
    for path in seen.cni_state:
        directory, __, name = path.rpartition("/")
        if name in networks:
            yield path
        yield from (f"{directory}/{network}-*" for network in sorted(networks) if name.startswith(f"{network}-"))


def _unmanaged_etcd(seen: Observed) -> bool:
    """An etcd that this collection did not create: its data may belong to another application."""
    return (seen.etcd_runs or seen.units.get("etcd", UnitState("etcd")).loaded) and etcd_unit.SERVICE not in seen.files


def _mounted_elsewhere(seen: Observed, steps: tuple[Step, ...]) -> Iterator[Refused]:
    """Refuses to delete a path that has another file system mounted in it."""
    for step in steps:
        if step.action == DELETE:
            for place in _in_the_way(seen, step.target):
                yield Refused(
                    "reset.mounted",
                    f"{place} is a mount point, and the reset would delete {step.target}",
                    "",
                    f"unmount it (umount {place}), which keeps its data, then run the playbook again",
                )


def _in_the_way(seen: Observed, target: str) -> tuple[str, ...]:
    directory = target.removesuffix("/*")
    found = (
        mounts.below(seen.mounts, directory) if target.endswith("/*") else mounts.at_or_below(seen.mounts, directory)
    )
    freed = {place for parent in _mounted_for_pods(seen) for place in mounts.below(seen.mounts, parent)}
    kept = {place for path in ownership.KEPT for place in mounts.at_or_below(seen.mounts, path)}
    return tuple(place for place in found if place not in freed | kept)


def _warnings(seen: Observed) -> Iterator[str]:
    freed = {place for parent in _mounted_for_pods(seen) for place in mounts.below(seen.mounts, parent)}
    for root in kubelet_root.with_volumes(place for place in seen.mounts if place not in freed):
        yield f"pod volumes stay mounted below {root}, which is not this kubelet's --root-dir: unmount them yourself"
    for root in sorted({kubelet_root.root_of(path) for path in seen.kubelet_state}):
        yield f"the kubelet's --root-dir is {root}: its pod volumes and state are removed, other files there stay"
    if any(name.startswith("cilium_") for name in seen.interfaces):
        yield _RESTART.format("Cilium", "routing rules and some eBPF programs")
    if "kube-ipvs0" in seen.interfaces:
        yield _RESTART.format("kube-proxy", "its IPVS services")
    if any(name.startswith("cali") for name in seen.interfaces) and "tunl0" in seen.interfaces:
        yield _RESTART.format("Calico", "BGP routes that do not use tunl0")
    if ownership.needs_deleted_flags(seen.kubelet_unit):
        yield (
            f"another tool installed {ownership.LOCAL_KUBELET_UNIT}. It is renamed to kubelet.service.<time>, and its "
            "settings are deleted with /etc/kubernetes. That tool's binaries and container runtime stay"
        )
    if seen.beside_etcd and not _unmanaged_etcd(seen):
        yield (
            f"these are not etcd's current data, so they stay: {', '.join(seen.beside_etcd)}. Move them out of that "
            "directory before the machine becomes a control plane node again"
        )
    if _unmanaged_etcd(seen) and seen.etcd_data:
        yield f"etcd is externally managed, so it is kept with its data: {', '.join(seen.etcd_data)}"
