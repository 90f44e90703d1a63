# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Maps the groups of other tools' inventories to the groups of this collection (pure)."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from .schema import CONTROL_PLANE, GROUPS, WORKERS

Groups = Mapping[str, Sequence[str]]
EVERYONE = ("all", "ungrouped")
LOCALHOST = ("localhost", "127.0.0.1", "::1")

# Kubespray takes each group by its old or its new name (roles/dynamic_groups).
KUBESPRAY = {CONTROL_PLANE: ("kube_control_plane", "kube-master"), WORKERS: ("kube_node", "kube-node")}
# The group that identifies a tool's inventory, and its names for our groups. All tools call the group etcd the same.
TOOLS: tuple[tuple[str, Groups], ...] = (
    ("kube_node", KUBESPRAY),
    ("kube-node", KUBESPRAY),
    # kubekey, builtin/core/defaults/inventory
    ("kube_worker", {CONTROL_PLANE: ("kube_control_plane",), WORKERS: ("kube_worker",)}),
    ("kube_control_plane", KUBESPRAY),
    ("kube-master", KUBESPRAY),
    # k3s-ansible, inventory-sample.yml
    ("k3s_cluster", {CONTROL_PLANE: ("server",), WORKERS: ("agent",)}),
)

# Words that are common in other names for our groups.
WORDS: Mapping[str, str] = {
    **dict.fromkeys(("control", "controlplane", "controller", "cp", "master", "server", "manager"), CONTROL_PLANE),
    **dict.fromkeys(("worker", "node", "minion", "agent", "compute"), WORKERS),
    **dict.fromkeys(("window", "win"), "windows_workers"),
    **dict.fromkeys(("lb", "balancer", "loadbalancer", "haproxy"), "load_balancers"),
    "etcd": "etcd",
}
# Other tools run etcd as a host service on Kubernetes nodes. It gets its own data directory, so that its data is not
# mistaken for that of kubeadm's stacked etcd.
ETCD_BESIDE = "/var/lib/etcd-service"
KUBERNETES = {"kube", "k8s", "kubernetes", "k3s", "rke", "rke2", "kubeadm"}


@dataclass(frozen=True)
class Joining:
    """A host to add to one of our groups, with the variables translated from the other tool's."""

    host: str
    group: str
    variables: Mapping[str, Any] = field(default_factory=dict)


def translation(groups: Groups, given: Mapping[str, Any]) -> dict[str, list[str]]:
    """The inventory's groups for each of ours: from kubeops_groups, or else from the tool that is recognized.

    No tool is guessed if the group control_plane has hosts.
    """
    named = {ours: [theirs] if isinstance(theirs, str) else list(theirs) for ours, theirs in given.items()}
    return {**_tool_groups(groups), **named}


def _tool_groups(groups: Groups) -> dict[str, list[str]]:
    if groups.get(CONTROL_PLANE):
        return {}
    for mark, names in TOOLS:
        used = {ours: [name for name in theirs if groups.get(name)] for ours, theirs in names.items()}
        if mark in groups and used[CONTROL_PLANE]:
            return {ours: theirs for ours, theirs in used.items() if theirs}
    return {}


def joining(
    groups: Groups, names: Mapping[str, Sequence[str]], variables: Mapping[str, Mapping[str, Any]]
) -> list[Joining]:
    """Hosts that are not yet in the group to which their own group is mapped.

    In other tools a control plane node can also be a worker. Here it becomes one without kubeadm's taint.
    """
    control_planes = {*groups.get(CONTROL_PLANE, ()), *_members(groups, names.get(CONTROL_PLANE, ()))}
    workers = set(_members(groups, names.get(WORKERS, ())))
    found = []
    for ours, theirs in names.items():
        for host in _members(groups, theirs):
            if host in groups.get(ours, ()) or (ours == WORKERS and host in control_planes):
                continue
            given = variables.get(host, {})
            own = _translated(given)
            if ours == CONTROL_PLANE and host in workers and "kubeops_node_taints" not in given:
                own["kubeops_node_taints"] = []
            if ours in (CONTROL_PLANE, WORKERS) and host in groups.get("etcd", ()) and "etcd_data_dir" not in given:
                own["etcd_data_dir"] = ETCD_BESIDE
            found.append(Joining(host, ours, own))
    return found


def _members(groups: Groups, names: Iterable[str]) -> list[str]:
    return list(dict.fromkeys(host for name in names for host in groups.get(name, ())))


def _translated(variables: Mapping[str, Any]) -> dict[str, Any]:
    """Kubespray's ip is the node's own address, and access_ip the one that peers use (docs/ansible/vars.md)."""
    address = variables.get("ip") or variables.get("access_ip")
    return {"kubeops_node_ip": str(address)} if address and not variables.get("kubeops_node_ip") else {}


def joined(groups: Groups, hosts: Iterable[Joining]) -> dict[str, list[str]]:
    """The groups with those hosts in them."""
    found = {name: list(members) for name, members in groups.items()}
    for new in hosts:
        found.setdefault(new.group, []).append(new.host)
    return found


def without_role(groups: Groups) -> dict[str, list[str]]:
    """Hosts in none of our groups, by their most descriptive group; "" for those without any group."""
    known = {host for name in GROUPS for host in groups.get(name, ())} | {*LOCALHOST}
    unassigned = [host for host in groups.get("all", ()) if host not in known]
    named = {host: name for name in sorted(groups, key=_suggests_role) for host in groups[name] if name not in EVERYONE}
    found: dict[str, list[str]] = {}
    for host in dict.fromkeys((*unassigned, *(host for host in named if host not in known))):
        found.setdefault(named.get(host, ""), []).append(host)
    return found


def _suggests_role(name: str) -> bool:
    """Sort key that puts groups whose name suggests a role last, so that they take precedence."""
    return meant_group(name) is not None


def meant_group(name: str) -> str | None:
    """Which of our groups the name was probably meant to be."""
    if name in GROUPS or name in EVERYONE:
        return None
    close = difflib.get_close_matches(name.lower().replace("-", "_"), GROUPS, n=1, cutoff=0.8)
    known = [WORDS[word] for word in _words(name) if word in WORDS]
    if "windows_workers" in known:
        return "windows_workers"
    return known[0] if known else close[0] if close else None


def names_kubernetes(name: str) -> bool:
    """Whether the group name clearly refers to Kubernetes nodes."""
    return bool(KUBERNETES & {*_words(name)})


def _words(name: str) -> list[str]:
    """k8s_workers: k8s, worker."""
    words = re.split(r"[^a-z0-9]+", name.lower())
    return [word if word in KUBERNETES else re.sub(r"(?<=..)s$", "", word) for word in words]
