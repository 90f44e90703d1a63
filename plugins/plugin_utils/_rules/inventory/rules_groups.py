# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about groups and hosts (pure)."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterator, Mapping

from ....module_utils._core.finding import ERROR, WARNING, Finding, shown, some
from ....module_utils._core.forms import bare_host, is_dns_name
from ....module_utils._core.ip import as_address
from ....module_utils._core.paths import ETCD_DATA
from ..._inventory.groups import meant_group, names_kubernetes, translation, without_role
from ..._inventory.model import Inventory, Surroundings
from ..._inventory.schema import CONTROL_PLANE, GROUPS, WORKERS
from ..._inventory.suggestions import as_yaml

# The kubelet puts the name into the label kubernetes.io/hostname, whose value has this limit.
NAME_LENGTH = 63

# Group names that certainly mean one of our groups.
OTHER_NAMES = (
    *("control_planes", "controlplane", "kube_control_plane", "master", "masters", "kube_master"),
    *("worker", "node", "nodes", "kube_node", "minions", "agents", "windows", "windows_nodes"),
    *("lb", "loadbalancer", "loadbalancers", "haproxy"),
)


def hosts_without_role(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Hosts that were probably meant to be in one of our groups; an error if that is certain."""
    for name, hosts in without_role(inventory.groups).items():
        meant = meant_group(name)
        if meant is None:
            continue
        certain = name.lower().replace("-", "_") in OTHER_NAMES or _misspelled(name)
        missing = names_kubernetes(name) and not inventory.group(meant)
        yield Finding(
            "groups.unknown",
            ERROR if certain or missing else WARNING,
            f"the collection does not recognize the group {name}, so its hosts would be skipped",
            f"rename the group to {meant}, or write kubeops_groups: {_with_group(inventory, meant, name)}",
            hosts=tuple(hosts),
            variable="group",
            value=name,
        )


def _with_group(inventory: Inventory, ours: str, theirs: str) -> str:
    """kubeops_groups with one more group. It keeps the groups that are mapped already, which it would replace."""
    given = inventory.value("kubeops_groups")
    named = {
        name: value
        for name, value in (given.items() if isinstance(given, Mapping) else ())
        if isinstance(value, (str, list))
    }
    groups = {name: hosts for name, hosts in inventory.groups.items() if name != CONTROL_PLANE}
    mapped = translation(groups, named)
    wanted = {**{name: mapped[name] for name in named}, ours: [*mapped.get(ours, ()), theirs]}
    entries = (f"{name}: {as_yaml(names[0] if len(names) == 1 else names)}" for name, names in wanted.items())
    return f"{{{', '.join(entries)}}}"


def _misspelled(name: str) -> bool:
    return bool(difflib.get_close_matches(name.lower().replace("-", "_"), GROUPS, n=1, cutoff=0.8))


def groups_given(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """kubeops_groups must map the collection's groups to groups of the inventory."""
    given = inventory.value("kubeops_groups")
    for ours, theirs in given.items() if isinstance(given, Mapping) else ():
        names = [theirs] if isinstance(theirs, str) else theirs if isinstance(theirs, (list, tuple)) else []
        unknown = [str(name) for name in names if name not in inventory.groups]
        if ours not in GROUPS:
            message, fix = f"{ours} is not one of the collection's groups", f"use one of {', '.join(GROUPS)}"
        elif not names or unknown:
            message = f"the inventory has no group {', '.join(unknown) or shown(theirs)}"
            fix = f"write kubeops_groups: {{{ours}: NAME}}, where NAME is a group in your inventory"
        else:
            continue
        yield Finding("groups.given", ERROR, message, fix, variable="kubeops_groups", value=f"{ours}: {shown(theirs)}")


def no_control_plane(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """A cluster needs at least one control plane node."""
    if not inventory.control_planes:
        yield Finding(
            "groups.no_control_plane",
            ERROR,
            "no host is in the group control_plane",
            "add one host to the group control_plane, or three for high availability",
            variable="group",
            value=CONTROL_PLANE,
        )


def both_roles(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """A node has exactly one role."""
    twice = tuple(host for host in inventory.control_planes if host in inventory.group(WORKERS))
    if twice:
        yield Finding(
            "groups.both_roles",
            ERROR,
            "a host cannot be in both control_plane and workers",
            "keep it in control_plane only; to run workloads on it, set kubeops_node_taints to [] for that host",
            hosts=twice,
            variable="group",
            value="control_plane, workers",
        )


def even_control_planes(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """https://etcd.io/docs/latest/faq/#why-an-odd-number-of-cluster-members"""
    count = len(inventory.control_planes)
    if count and count % 2 == 0 and not inventory.external_etcd:
        yield Finding(
            "groups.even_control_planes",
            WARNING,
            f"an etcd cluster of {count} members tolerates no more failures than one of {count - 1}",
            f"use {count - 1} or {count + 1} control plane nodes",
            hosts=inventory.control_planes,
            variable="group",
            value=CONTROL_PLANE,
        )


def idle_groups(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Groups that a variable disables or contradicts."""
    balancers, etcd = inventory.group("load_balancers"), inventory.group("etcd")
    kind = inventory.value("kubeops_load_balancer")
    if balancers and kind != "haproxy":
        yield Finding(
            "groups.idle_load_balancers",
            WARNING,
            "the group load_balancers has hosts, but kubeops_load_balancer is not haproxy, so they stay unused",
            "set kubeops_load_balancer to haproxy, or empty the group",
            hosts=balancers,
            variable="kubeops_load_balancer",
            value=str(kind),
        )
    theirs = inventory.value("kubeops_external_etcd")
    if etcd and theirs:
        yield Finding(
            "groups.two_etcd",
            ERROR,
            "the group etcd has hosts, but kubeops_external_etcd also names an etcd cluster",
            "keep only one: the group if this collection manages etcd, the variable if etcd is managed externally",
            hosts=etcd,
            variable="kubeops_external_etcd",
            value=shown(theirs.get("endpoints", "") if isinstance(theirs, Mapping) else theirs),
        )


def etcd_data_dir(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """etcd and the modules that restore it have different working directories."""
    for host in inventory.group("etcd"):
        path = str(inventory.variables.get(host, {}).get("etcd_data_dir", ETCD_DATA) or "")
        if not path.startswith("/"):
            yield Finding(
                "variables.file_relative",
                ERROR,
                "must be an absolute path",
                "start it with /, or remove its line",
                hosts=(host,),
                variable="etcd_data_dir",
                value=path,
            )


def even_etcd(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """https://etcd.io/docs/latest/faq/#why-an-odd-number-of-cluster-members"""
    hosts = inventory.group("etcd")
    if hosts and len(hosts) % 2 == 0:
        yield Finding(
            "groups.even_etcd",
            WARNING,
            f"an etcd cluster of {len(hosts)} members tolerates no more failures than one of {len(hosts) - 1}",
            f"use {len(hosts) - 1} or {len(hosts) + 1} hosts",
            hosts=hosts,
            variable="group",
            value="etcd",
        )


def node_addresses(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Every node needs valid and unique IP addresses."""
    owners: dict[str, list[str]] = {}
    for host in inventory.nodes:
        for text in inventory.node_ips(host):
            address = as_address(text)
            if address is None:
                yield _no_address(host, text)
            else:
                owners.setdefault(str(address), []).append(host)
    for text, hosts in owners.items():
        if len(hosts) > 1:
            yield Finding(
                "hosts.duplicate_address",
                ERROR,
                f"{some(hosts)} have the same IP address",
                "give each node its own kubeops_node_ip or ansible_host",
                hosts=tuple(hosts),
                variable="kubeops_node_ip",
                value=text,
            )


def _no_address(host: str, text: str) -> Finding:
    meant = bare_host(text)
    if as_address(meant):
        fix = f"write kubeops_node_ip: {meant}"
        return Finding("hosts.invalid_address", ERROR, "is not an IP address", fix, (host,), "kubeops_node_ip", text)
    return Finding(
        "hosts.invalid_address",
        ERROR,
        "is not an IP address",
        "set the host's kubeops_node_ip to its address in the cluster network (ansible_host can remain a DNS name)",
        hosts=(host,),
        variable="kubeops_node_ip",
        value=text,
    )


def node_names(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Node names are DNS names (RFC 1123), and unique."""
    owners: dict[str, list[str]] = {}
    for host in inventory.nodes:
        name = inventory.node_name(host)
        owners.setdefault(name, []).append(host)
        if not is_dns_name(name) or len(name) > NAME_LENGTH:
            yield Finding(
                "hosts.invalid_name",
                ERROR,
                f"a node name must have at most {NAME_LENGTH} lowercase letters, digits, '-' and '.', "
                "and must start and end with a letter or digit",
                f"set kubeops_node_name, for example to {as_yaml(_dns_name(name))}",
                hosts=(host,),
                variable="kubeops_node_name",
                value=name,
            )
    for name, hosts in owners.items():
        if len(hosts) > 1:
            yield Finding(
                "hosts.duplicate_name",
                ERROR,
                f"{some(hosts)} would register with the same node name",
                "give each host its own kubeops_node_name",
                hosts=tuple(hosts),
                variable="kubeops_node_name",
                value=name,
            )


def _dns_name(name: str) -> str:
    plain = re.sub(r"[^a-z0-9.-]+", "-", name.lower())
    return re.sub(r"[-.]*\.[-.]*", ".", plain)[:NAME_LENGTH].strip("-.") or "node-1"


RULES = (
    no_control_plane,
    hosts_without_role,
    groups_given,
    both_roles,
    even_control_planes,
    even_etcd,
    etcd_data_dir,
    idle_groups,
    node_addresses,
    node_names,
)
