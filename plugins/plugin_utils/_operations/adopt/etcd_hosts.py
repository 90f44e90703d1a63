# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes over an etcd whose members are not exactly the control plane nodes: its hosts become the group etcd.

The role etcd then restarts each member with its own unit, binary and certificates. Data and CA stay.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from ....module_utils._core import paths
from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._etcd import access
from ....module_utils._operations.etcd_instance import versions
from ....module_utils._version.etcd import shown
from ....module_utils._version.version import numbers
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.etcd_members import etcd_members
from ..._inventory.schema import CONTROL_PLANE, WORKERS
from ..._run.host import Host, unique
from ..etcd import etcd
from . import carried_etcd, inventory_update

Values = Mapping[str, Any]
ByHost = Mapping[str, Values]

GROUP, SETTINGS = "etcd", "etcd_settings"
# The role sets these, or they are etcd's defaults. kubeadm's defaults are not the role's.
DEFAULTS = {name: value for name, value in carried_etcd.ETCD_DEFAULTS.items() if not name.startswith("experimental-")}


@dataclass(frozen=True)
class Layout:
    """hosts: the group's, each with the variables that it must get. shared: those for all hosts."""

    hosts: dict[str, dict[str, Any]]
    shared: dict[str, Any]
    notes: Sequence[str] = ()


def machines(host: Host) -> list[str]:
    """The nodes, and the dedicated hosts of etcd."""
    return unique(host.group(CONTROL_PLANE), host.group(WORKERS), host.group(GROUP))


def services(found: ByHost) -> dict[str, Values]:
    """The members that still have Kubespray's unit, by host."""
    return {name: own["etcd"] for name, own in found.items() if own.get("etcd")}


def _address(url: str) -> str:
    return urlsplit(url).hostname or ""


def is_stacked(host: Host, found: ByHost) -> bool:
    """Whether the members are those of the control plane nodes, and so become static pods."""
    theirs = services(found)
    same = {*theirs} == {*host.group(CONTROL_PLANE)} and all(
        len(own["members"]) == len(theirs) for own in theirs.values()
    )
    return not host.group(GROUP) and (same or any(own.get("stacked") for own in found.values()))


def layout(host: Host, found: ByHost) -> Layout:
    """found: each machine's result of the module take_over. Raises Refusal."""
    theirs = services(found)
    group = unique(host.group(GROUP), list(theirs))
    for failed, seen, fix in _problems(host, found, group):
        if failed:
            raise Refusal("etcd cannot be taken over", seen, fix, rule="take_over.etcd")
    wanted = {name: _variables(host, name, service) for name, service in theirs.items()}
    shared: dict[str, Any] = {"kubeops_external_etcd": {}} if host.get("kubeops_external_etcd") else {}
    for variable in carried_etcd.ETCD_VARIABLES:
        values = [own.get(variable) for own in wanted.values()]
        given = [host.hostvars[name].get(variable) for name in found]
        if values and values[0] and all(same == [same[0]] * len(same) for same in (values, given)):
            shared[variable] = values[0]
    hosts = {name: {key: value for key, value in wanted.get(name, {}).items() if key not in shared} for name in group}
    return Layout(hosts, shared, list(_notes(group, theirs)))


def _problems(host: Host, found: ByHost, group: Sequence[str]) -> Iterator[tuple[Any, str, str]]:
    theirs = services(found)
    moved = [name for name in group if found[name].get("etcd_managed")]
    idle = [name for name in group if name not in (*theirs, *moved)]
    yield idle, f"{some(idle)} has no etcd.service of Kubespray", "remove it from the group etcd"
    at = {member["address"]: member["host"] for member in etcd_members(moved, host.hostvars)}
    at.update({_address(own["flags"]["initial-advertise-peer-urls"]): name for name, own in theirs.items()})
    members = {_address(member["peer_urls"][0]): member for own in theirs.values() for member in own["members"]}
    endpoints = host.setting("kubeops_external_etcd").get("endpoints", ())
    missing = [address for address in members or map(_address, endpoints) if address not in at]
    names = (members[address]["name"] if members else f"etcd{number}" for number, address in enumerate(missing, 1))
    added = {name: {"ansible_host": address} for name, address in zip(names, missing)}
    lines = inventory_update.group_text(GROUP, {**{name: {} for name in group}, **added})
    fix = f"add these lines to hosts.yml, with the hosts' own names and any login settings:\n{lines}Then run again"
    yield missing, f"no host of the inventory has Kubespray's etcd.service for the members at {some(missing)}", fix
    yield not group, "no node runs an etcd member", "keep managing the cluster with the inventory as it is"
    others = [name for address, name in at.items() if members and address not in members]
    others += [name for name, own in theirs.items() if len(own["members"]) != len(members)]
    yield others, f"the etcd of {some(unique(others))} is not of one cluster with the others", "remove the stray etcd"
    down = [member["name"] for address, member in members.items() if not (member["healthy"] or at[address] in moved)]
    yield down, f"the etcd members {some(down)} are not healthy", "repair them first"


def _variables(host: Host, name: str, service: Values) -> dict[str, Any]:
    """Those that the host lacks. The member gets the host's name, unless another member has that."""
    given, flags = host.hostvars[name], service["flags"]
    address = _address(flags["initial-advertise-peer-urls"])
    has_namesake = name in (member["name"] for member in service["members"])
    from_bundle = (given.get("etcd_source") or given.get("kubeops_package_source")) == "bundle"
    wanted = {
        "etcd_address": address,
        "etcd_name": given.get("etcd_name") or (flags["name"] if has_namesake else name),
        "etcd_data_dir": flags["data-dir"].rstrip("/"),
        "etcd_version": given.get("etcd_version") or (None if from_bundle else service["version"]),
        "etcd_metrics_port": given.get("etcd_metrics_port") or _metrics_port(flags),
        SETTINGS: {**settings(flags), **(given.get(SETTINGS) or {})},
    }
    usual = given.get("kubeops_node_ip") or cluster_nodes([name], host.hostvars)[0]["address"]
    defaults = {"etcd_address": usual, "etcd_name": name, "etcd_data_dir": paths.ETCD_DATA, SETTINGS: {}}
    return {key: value for key, value in wanted.items() if value != given.get(key, defaults.get(key))}


def _metrics_port(flags: Mapping[str, str]) -> int | None:
    """Checks and rescues read the member's metrics there. None for the role's default."""
    port = urlsplit(flags.get(carried_etcd.METRICS, "").rpartition(",")[2]).port
    return None if port == access.METRICS_PORT else port


def settings(flags: Mapping[str, str]) -> dict[str, str]:
    """Kubespray's flags as entries of etcd_settings."""
    listens = f"{flags['advertise-client-urls']},{access.url('127.0.0.1', access.CLIENT_PORT)}"
    kept = {
        name: value
        for name, value in flags.items()
        if name not in ("data-dir", *carried_etcd.ETCD_OF_NODE) or (name == "listen-client-urls" and value != listens)
    }
    return {
        f"ETCD_{name.upper().replace('-', '_')}": value
        for name, value in kept.items()
        if value.lower() != DEFAULTS.get(name)
    }


def _notes(group: Sequence[str], theirs: ByHost) -> Iterator[str]:
    if theirs:
        yield f"etcd stays a service on {some(group)}. These hosts become the group etcd."
    addresses = {_address(member["peer_urls"][0]) for own in theirs.values() for member in own["members"]}
    lost = sorted(
        {name for own in theirs.values() for name in own["names"]} - {*group, *addresses, *carried_etcd.LOCAL_NAMES}
    )
    if lost:
        yield f"etcd's new certificates are for each member's own name and address, and no longer for {some(lost)}."


def refuse_version(host: Host, *, running: str, bundled: Sequence[str]) -> None:
    """A member can return to Kubespray's binary only from the same minor version."""
    old, new = numbers(running), versions.parse(etcd.version(host, bundled))
    if new and (new[:2] != old[:2] or new < old):
        fix = f"set etcd_version: {running} and etcd_source: repository"
        raise Refusal(
            "a take-over does not downgrade etcd or change its minor version",
            f"{host.name} runs etcd {running}, and would get {shown(new)}",
            f"{fix}, or use a bundle with that etcd" if host["etcd_source"] == "bundle" else fix,
            rule="take_over.etcd_version",
        )


def preparation(host: Host) -> dict[str, Any]:
    """Options of the module take_over that give this host the CA. Only one host keeps its key."""
    return {"parts": ["etcd_ca", "etcd_ca_key"] if host.name == host["etcd_ca_host"] else ["etcd_ca"]}
