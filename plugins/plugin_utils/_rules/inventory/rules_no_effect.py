# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings that are valid, but do not have the effect that they seem to have (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from ipaddress import ip_network
from typing import Any
from urllib.parse import urlsplit

from ....module_utils._core.finding import WARNING, Finding, shown
from ....module_utils._core.forms import is_url
from ....module_utils._core.ip import as_address
from ....module_utils._host.runtime.mirrors import DOCKER_HUB, DOCKER_HUB_HOST
from ..._inventory.model import Inventory, Surroundings, each_value, hosts_to_name
from ..._inventory.schema import CONTROL_PLANE, NODE_KUBELET, VARIABLES
from .rules_node_flags import templated
from .rules_variables import shared_part

NO_PROXY = "kubeops_no_proxy"
DOCKER_HUB_NAMES = ("index.docker.io", "registry.hub.docker.com", "hub.docker.com", DOCKER_HUB_HOST)
URLS = ("kubeops_repository_url", "kubeops_repository_key", "etcd_download_url", "container_runtime_repository")
ONCE = "set it once, in group_vars/all"
FOR_POOLS = {"kubeops_kubelet_config": f"for a group or host, rename it to {NODE_KUBELET}, which is merged over it"}
# Role variables that configure the whole cluster.
OF_ROLES = (
    *(f"control_plane_{name}_extra_volumes" for name in ("api_server", "controller_manager", "scheduler")),
    "cni_manifest",
    "kubelet_serving_enabled",
)


def of_roles(inventory: Inventory) -> Iterator[Finding]:
    """Cluster-wide role variables that differ from the first control plane node. Values may be secret."""
    for name in (variable for variable in OF_ROLES if inventory.is_given(variable) and inventory.control_planes):
        first = inventory.control_planes[0]
        given = {host: inventory.variables.get(host, {}).get(name) for host in inventory.hosts}
        values = {
            host: value or None
            for host, value in given.items()
            if value is not None or host in inventory.control_planes
        }
        if hosts := tuple(host for host, value in values.items() if value != values[first]):
            message = f"applies to the whole cluster, but has another value on {first}"
            # Without the variable's name, the fix quotes no value.
            fix = templated(inventory, "", values) or ONCE
            yield Finding("variables.differ", WARNING, message, fix, hosts, name)


def of_other_hosts(inventory: Inventory, kept: Mapping[str, Mapping[str, Any]]) -> Iterator[Finding]:
    """Cluster-wide variables with another value on hosts from which the cluster's is not read.

    kept: by host, the values that came from the running cluster, and not from the inventory.
    """
    for variable in VARIABLES if inventory.control_planes else ():
        if not (variable.same or variable.control_plane_same):
            continue
        name, deciding = variable.name, {*(inventory.nodes if variable.same else inventory.control_planes)}
        used = inventory.value(name, inventory.control_planes[0])
        given = {host: inventory.variables.get(host, {}).get(name) for host in inventory.hosts if host not in deciding}
        usual = {
            shared_part(variable, setting) for setting in (used, *(own[name] for own in kept.values() if name in own))
        }
        hosts = tuple(
            host
            for host, setting in given.items()
            if setting is not None and shared_part(variable, setting) not in usual
        )
        if hosts:
            theirs = "another value" if variable.secret else shown(used) if used not in ("", {}, []) else "none"
            message = (
                f"the cluster's configuration takes this setting from the group {CONTROL_PLANE}, which has {theirs}"
            )
            value = "(hidden)" if variable.secret else shown(given[hosts[0]])
            yield Finding("variables.differ", WARNING, message, FOR_POOLS.get(name, ONCE), hosts, name, value)


def docker_hub(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Mirrors are found by the image's registry, and containerd's credentials by the host that it contacts."""
    for name in ("kubeops_registry_auth", "kubeops_registry_mirrors"):
        for hosts, given in each_value(inventory, name):
            containerd = inventory.value("kubeops_container_runtime", hosts[0]) == "containerd"
            working = (
                () if name.endswith("mirrors") else (DOCKER_HUB_HOST,) + (() if containerd else DOCKER_HUB_NAMES[:1])
            )
            names = [*given] if isinstance(given, Mapping) else []
            if {DOCKER_HUB, *working}.isdisjoint(names):
                for registry in (candidate for candidate in names if candidate in DOCKER_HUB_NAMES):
                    message, named = f"is not used for images from {DOCKER_HUB}", hosts_to_name(inventory, hosts)
                    yield Finding(
                        "variables.docker_hub", WARNING, message, f"write {DOCKER_HUB}", named, name, registry
                    )


def no_proxy(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Container runtimes read it as Go does. Python and apt, which download keys and packages, know only names."""
    for hosts, given in each_value(inventory, NO_PROXY):
        entries = [entry for entry in re.split(r"[\s,]+", str(given)) if entry]
        downloads = {*_download_hosts(inventory, hosts[0])}
        for entry in (
            entries if any(inventory.value(f"kubeops_{scheme}_proxy", hosts[0]) for scheme in ("http", "https")) else ()
        ):
            missed = sorted(host for host in downloads if _only_for_go(entry, host) and not _by_name(entries, host))
            if _meant(entry) != entry:
                message, fix = "matches no host, so the proxy is used", f"write {_meant(entry)}"
            elif missed:
                message = f"only the container runtime understands it, so downloads from {missed[0]} use the proxy"
                fix = f"add {','.join(missed)}"
            else:
                continue
            yield Finding(
                "variables.no_proxy", WARNING, message, fix, hosts_to_name(inventory, hosts), NO_PROXY, shown(entry)
            )


def _meant(entry: str) -> str:
    """The form that works: httpproxy/proxy.go in golang.org/x/net."""
    if "://" in entry:
        return entry.partition("://")[2].partition("/")[0].rpartition("@")[2]
    if start := re.fullmatch(r"((?:\d+\.){1,3})(?:\*(?:\.\*)*)?", entry):
        numbers = start[1].split(".")[:-1]
        return f"{'.'.join([*numbers, '0', '0', '0'][:4])}/{8 * len(numbers)}"
    if "*" in entry.removeprefix("*.") and entry != "*":
        return (
            f".{entry.rpartition('*')[2].partition('.')[2] or 'example.com'}"
            if entry[0] != "*"
            else f".{entry.strip('*.')}"
        )
    return entry.replace(";", ",").replace("|", ",")


def _download_hosts(inventory: Inventory, host: str) -> Iterator[str]:
    own = inventory.variables.get(host, {})
    for value in (own.get(name) for name in URLS if inventory.value("kubeops_package_source", host) == "repository"):
        urls = value.values() if isinstance(value, Mapping) else [value]
        yield from (str(urlsplit(str(url)).hostname) for url in urls if is_url(url))


def _only_for_go(entry: str, host: str) -> bool:
    address = as_address(host)
    if address is None or "/" not in entry:
        return entry.startswith("*.") and host.endswith(entry[1:])
    try:
        return address in ip_network(entry, strict=False)
    except ValueError:
        return False


def _by_name(entries: list[str], host: str) -> bool:
    return entries == ["*"] or any(f".{host}".endswith(f".{entry.lstrip('.')}") for entry in entries)


RULES = (docker_hub, no_proxy)
