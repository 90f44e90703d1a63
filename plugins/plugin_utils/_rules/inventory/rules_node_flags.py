# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings that several nodes share, but that hold one node's address or name (pure).

An extra argument replaces the value that kubeadm computes for each node: getAPIServerCommand in
cmd/kubeadm/app/phases/controlplane/manifests.go, getEtcdCommand in cmd/kubeadm/app/phases/etcd/local.go.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ....module_utils._core.finding import ERROR, WARNING, Finding, shown, some
from ....module_utils._kubeadm import overlay
from ..._inventory.live_settings import COMPONENTS, ETCD_FLAGS, EXTRA, KUBE_PROXY, KUBELET, arguments
from ..._inventory.model import Inventory, Surroundings
from ..._inventory.schema import NODE_KUBELET, WORKERS
from ..._inventory.suggestions import as_yaml

RULE = "variables.one_node"
API_SERVER, CONTROLLER_MANAGER, SCHEDULER = (variable for _part, variable, _volumes in COMPONENTS)
ANY_ADDRESS, ANY_IPV6_ADDRESS = "0.0.0.0", "::"
CANNOT_LISTEN = "the other nodes cannot listen there"


@dataclass(frozen=True)
class Harm:
    """What one node's value does to the others. anywhere: the component may listen on all addresses instead."""

    level: str
    what: str
    anywhere: bool = False


BIND = Harm(ERROR, CANNOT_LISTEN, anywhere=True)
HARMS: Mapping[str, Mapping[str, Harm]] = {
    API_SERVER: {
        "advertise-address": Harm(WARNING, "all API servers advertise that node, so pods depend on it alone"),
        "bind-address": BIND,
        "etcd-servers": Harm(WARNING, "all API servers depend on that node's etcd member"),
    },
    CONTROLLER_MANAGER: {"bind-address": BIND},
    SCHEDULER: {"bind-address": BIND},
    ETCD_FLAGS: {
        "name": Harm(ERROR, "each member needs its own name"),
        "listen-client-urls": BIND,
        "listen-client-http-urls": BIND,
        "listen-peer-urls": BIND,
        "listen-metrics-urls": BIND,
        "advertise-client-urls": Harm(WARNING, "all members send their clients to that node"),
        # A member that has data ignores these two.
        "initial-advertise-peer-urls": Harm(WARNING, "no other member can join"),
        "initial-cluster": Harm(WARNING, "no other member can join"),
    },
    KUBELET: {"address": BIND, "healthzBindAddress": Harm(ERROR, CANNOT_LISTEN)},
    KUBE_PROXY: {
        "bindAddress": Harm(WARNING, "every kube-proxy takes it for its own node's address", anywhere=True),
        "healthzBindAddress": Harm(WARNING, CANNOT_LISTEN, anywhere=True),
        "metricsBindAddress": Harm(WARNING, CANNOT_LISTEN, anywhere=True),
    },
}


@dataclass(frozen=True)
class Shared:
    """A setting with the address or name of the node owner.

    source: the variable that has it. others: whether other nodes get it too.
    """

    source: str
    name: str
    value: Any
    owner: str
    harm: Harm
    others: bool


def shared(inventory: Inventory) -> Iterator[Shared]:
    """Return such settings, also if only one node uses them so far."""
    for variable, harms in HARMS.items():
        if variable == ETCD_FLAGS and inventory.external_etcd:
            continue
        for source, settings in ((variable, inventory.mapping(variable)), (EXTRA, _in_extra(inventory, variable))):
            for name in (setting for setting in harms if settings.get(setting)):
                hosts = _users(inventory, variable, name)
                owners = [host for host in hosts if mentions(inventory, host, settings[name])]
                if len(owners) == 1 and not _differs(inventory, variable, source):
                    yield Shared(source, name, settings[name], owners[0], harms[name], len(hosts) > 1)


def _users(inventory: Inventory, variable: str, name: str) -> Sequence[str]:
    """The nodes that get a setting. A kubelet may have its own value."""
    if variable == KUBELET:
        return [host for host in inventory.nodes if name not in _section(inventory.value(NODE_KUBELET, host))]
    return inventory.nodes if variable == KUBE_PROXY else inventory.control_planes


def _differs(inventory: Inventory, variable: str, source: str) -> bool:
    """The rule variables.differ reports that."""
    return source == variable and len({repr(inventory.value(source, host)) for host in inventory.control_planes}) > 1


def _in_extra(inventory: Inventory, variable: str) -> Mapping[str, Any]:
    """The same component's settings in kubeops_kubeadm_extra."""
    extra = inventory.mapping(EXTRA)
    if variable in (KUBELET, KUBE_PROXY):
        return _section(extra, "KubeletConfiguration" if variable == KUBELET else "KubeProxyConfiguration")
    path = next(((part,) for part, flags, _volumes in COMPONENTS if flags == variable), ("etcd", "local"))
    return _flags(_section(_document(extra, "ClusterConfiguration"), *path).get("extraArgs"))


def _document(extra: Any, kind: str) -> Mapping[str, Any]:
    return overlay.read(kind, _section(extra, kind)).fields


def _section(value: Any, *path: str) -> Mapping[str, Any]:
    """Empty if it is malformed, which another rule reports."""
    for key in path:
        value = value.get(key) if isinstance(value, Mapping) else None
    return value if isinstance(value, Mapping) else {}


def _flags(entries: Any) -> Mapping[str, Any]:
    named = [
        entry
        for entry in (entries if isinstance(entries, list) else ())
        if isinstance(entry, Mapping) and isinstance(entry.get("name"), str)
    ]
    return arguments({"extraArgs": named})


def _own(inventory: Inventory, host: str) -> re.Pattern[str]:
    """Matches a host's addresses and names as whole words, also in a URL or before a port. Not loopback ones."""
    words = {*inventory.node_ips(host), inventory.node_name(host), host}
    words.add(str(inventory.variables.get(host, {}).get("ansible_host") or host))
    own = {word for word in words if word not in ("localhost", "::1") and not word.startswith("127.")}
    choices = "|".join(map(re.escape, sorted(own, key=len, reverse=True))) or "(?!)"
    return re.compile(rf"(?<![\w.:-])(?:{choices})(?![\w.-])")


def mentions(inventory: Inventory, host: str, value: Any) -> bool:
    """Whether a value contains the host's address or name."""
    return bool(_own(inventory, host).search(str(value)))


def instead(inventory: Inventory, host: str, name: str, value: Any, harm: Harm) -> str:
    """What suits every node. A list of URLs becomes one, because two listeners cannot share a port."""
    if not harm.anywhere:
        return f"remove {name}, so that each node gets its own value"
    parts = [str(element) for element in value] if isinstance(value, (list, tuple)) else str(value).split(",")
    own = next(part for part in parts if mentions(inventory, host, part))
    anywhere = _own(inventory, host).sub(lambda found: ANY_IPV6_ADDRESS if ":" in found[0] else ANY_ADDRESS, own)
    return f"write {name}: {as_yaml(anywhere)}"


def templated(inventory: Inventory, variable: str, values: Mapping[str, Any]) -> str:
    """The fix for values that differ only in each host's own address or name; empty if they differ otherwise."""
    if len({_own(inventory, host).sub("\0", repr(value)) for host, value in values.items()}) > 1:
        return ""
    host, first = next(iter(values.items()))
    harms = HARMS.get(variable, {})
    names = [name for name in harms if mentions(inventory, host, _section(first).get(name, ""))]
    fixes = " and ".join(instead(inventory, host, name, first[name], harms[name]) for name in names)
    return (
        "it has each host's own address or name, as a template with ansible_host gives, but the cluster stores one "
        f"value for all nodes: {fixes or 'use a value that suits every node'}"
    )


def one_node(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Flags and fields that the cluster stores once."""
    for found in (candidate for candidate in shared(inventory) if candidate.others):
        message = f"applies to every node, but has the address or name of {found.owner}: {found.harm.what}"
        fix = instead(inventory, found.owner, found.name, found.value, found.harm)
        value = f"{found.name}: {shown(found.value)}"
        yield Finding(RULE, found.harm.level, message, fix, variable=found.source, value=value)


def identities(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """InitConfiguration and JoinConfiguration may differ between hosts, and must not identify another node."""
    several = inventory.control_planes if len(inventory.control_planes) > 1 else ()
    readers = {"InitConfiguration": several, "JoinConfiguration": (*several, *inventory.group(WORKERS))}
    wrong: dict[tuple[str, str], list[str]] = {}
    for kind, hosts in readers.items():
        for host in hosts:
            for path, value in _identity(_document(inventory.value(EXTRA, host), kind), host in several).items():
                if value and not mentions(inventory, host, value):
                    wrong.setdefault((f"{kind}.{path}", str(value)), []).append(host)
    for (path, value), others in wrong.items():
        for owner in [host for host in inventory.nodes if mentions(inventory, host, value)][:1]:
            message = f"gives the address or name of {owner} to {some(others)}"
            fix = "remove it; kubeops_node_ip and kubeops_node_name set these for each host"
            yield Finding(RULE, ERROR, message, fix, tuple(others), EXTRA, f"{path}: {shown(value)}")


def _identity(document: Mapping[str, Any], control_plane: bool) -> dict[str, Any]:
    registration = _section(document, "nodeRegistration")
    flags = _flags(registration.get("kubeletExtraArgs"))
    endpoint = _section(document, "localAPIEndpoint") or _section(document, "controlPlane", "localAPIEndpoint")
    return {
        "nodeRegistration.name": registration.get("name"),
        **{f"nodeRegistration.kubeletExtraArgs.{name}": flags.get(name) for name in ("node-ip", "hostname-override")},
        "localAPIEndpoint.advertiseAddress": endpoint.get("advertiseAddress") if control_plane else None,
    }


RULES = (one_node, identities)
