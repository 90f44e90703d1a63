# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds an inventory for a new cluster from a Kubespray inventory (pure)."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._core import paths
from ....module_utils._core.errors import Refusal
from ....module_utils._version.releases import RECOMMENDED
from ..._inventory import groups as other_groups
from ..._inventory.adoption import CONTROL_PLANE_TAINT, Adopted, Setting
from ..._inventory.kubespray import defaults, names, table, translation
from ..._inventory.kubespray.table import Values
from ..._inventory.live_settings import KUBELET
from ..._inventory.schema import BY_NAME, CONTROL_PLANE, GROUPS, WORKERS
from . import bastion, omissions

TAINTS = "kubeops_node_taints"
# Replaces Kubespray's default, a proxy on each worker.
LOCAL_BALANCER = {"kubeops_load_balancer": "local", "kubeops_endpoint": "127.0.0.1:8443"}
NOT_STORED = ("kubeops_registry_mirrors", "kubeops_no_proxy", "kubeops_extra_addons")
# Where the inventory does not set these, Kubespray's defaults apply instead of ours.
IMPLIED = ("kube_network_plugin", "kube_pods_subnet", "kube_service_addresses")


def adopted(groups: Mapping[str, Sequence[str]], theirs: Mapping[str, Values], ours: Mapping[str, Values]) -> Adopted:
    """Every variable, host and group is used, or named in a comment.

    theirs: each host's Kubespray variables. ours: its other variables, which win; None if they cannot be copied.
    """
    if not (names.control_planes(groups) and groups.get(CONTROL_PLANE)):
        raise Refusal(
            "adopt_cluster_source is inventory, but this is not a Kubespray inventory",
            seen="the group kube_control_plane has no hosts",
            fix="give Kubespray's inventory with -i",
            rule="not_kubespray",
        )
    first = groups[CONTROL_PLANE][0]
    stacked = translation.wants_stacked_etcd(theirs[first])
    members = {name: groups.get(name, ()) for name in GROUPS if not (stacked and name == "etcd")}
    jump = bastion.connection(groups, ours)

    def variables(host: str, values: Values) -> dict[str, Any]:
        return {**jump.variables, **_variables(host, groups, values, ours[host], stacked)}

    hosts = {host: variables(host, theirs[host]) for own in members.values() for host in own}
    shared = _shared(hosts, first, {*members[CONTROL_PLANE], *members[WORKERS]})
    if len(members[CONTROL_PLANE]) > 1 and not _has_endpoint(hosts[first], theirs[first], ours[first]):
        shared |= LOCAL_BALANCER
    own = {host: {name: value for name, value in found.items() if name not in shared} for host, found in hosts.items()}
    used = {host: theirs[host] for host in hosts}
    comments = [
        *remarks(used),
        *omissions.of_variables({host: ours[host] for host in hosts}),
        *omissions.of_hosts(groups, [*hosts, *jump.hosts]),
        *jump.remarks,
    ]
    comments += omissions.without_effect(used, variables, " ".join(comments))
    # A host's variables are written in its first group only.
    listed = {name: {host: own.pop(host, {}) for host in group} for name, group in members.items() if group}
    return Adopted(listed, [*(Setting("", None, comment) for comment in comments), *_settings(shared)])


def _shared(hosts: Mapping[str, Values], first: str, nodes: Collection[str]) -> dict[str, Any]:
    """The variables of the first control plane node that suit all hosts."""

    def suits(host: str, name: str, value: Any) -> bool:
        if name in hosts[host]:
            return bool(hosts[host][name] == value)
        return _is_shared(name) and not (name == KUBELET and host in nodes)

    return {
        name: value
        for name, value in hosts[first].items()
        if not _is_per_host(name) and all(suits(host, name, value) for host in hosts)
    }


def _has_endpoint(written: Values, theirs: Values, ours: Values) -> bool:
    """Also if the user has to set it."""
    wanted = {item.entry.name for item in translation.translated(theirs)}
    return not {*LOCAL_BALANCER, "kubeops_vip"}.isdisjoint({*written, *wanted, *ours})


def _is_per_host(name: str) -> bool:
    return name == "ansible_host" or (name in BY_NAME and BY_NAME[name].per_host)


def _is_shared(name: str) -> bool:
    """Whether hosts outside Kubespray's group k8s_cluster, such as those of etcd, need the cluster's value."""
    return name in BY_NAME and (BY_NAME[name].same or BY_NAME[name].control_plane_same)


def _variables(
    host: str, groups: Mapping[str, Sequence[str]], theirs: Values, ours: Values, stacked: bool
) -> dict[str, Any]:
    is_node = any(host in groups.get(name, ()) for name in (CONTROL_PLANE, WORKERS))
    implied = {name: table.DEFAULTS[name] for name in IMPLIED if is_node}
    found = translation.combined(translation.translated({**implied, **theirs}))
    found = {name: value for name, value in found.items() if not translation.is_default(name, value)}
    if found.get("kubeops_node_name") == host.lower():
        del found["kubeops_node_name"]
    if host in groups[CONTROL_PLANE] and TAINTS in found and TAINTS not in ours:
        found[TAINTS] = [CONTROL_PLANE_TAINT, *found[TAINTS]]  # a list replaces kubeadm's taint
    # The first play has set an empty list for control plane nodes that are also workers.
    given = {name: value for name, value in ours.items() if omissions.is_copied(value)}
    found = {name: value for name, value in found.items() if name in given or name not in ours}
    found = {**given, **found, **{name: value for name, value in given.items() if value != []}}
    data = found.pop("etcd_data_dir", "")
    if not stacked and host in groups.get("etcd", ()) and data:
        found["etcd_data_dir"] = other_groups.ETCD_BESIDE if is_node and data.rstrip("/") == paths.ETCD_DATA else data
    return found


def _settings(shared: Values) -> Iterator[Setting]:
    order = list(BY_NAME)
    if "kubeops_version" not in shared:
        yield Setting("kubeops_version", RECOMMENDED, "Required: the exact Kubernetes version.", offered=True)
    for name in sorted(shared, key=lambda variable: order.index(variable) if variable in order else -1):
        yield Setting(name, shared[name])


def remarks(theirs: Mapping[str, Values]) -> Iterator[str]:
    """The variables that were not translated, with what replaces them."""
    manual: dict[tuple[str, str], dict[str, None]] = {}
    for values in theirs.values():
        for item in translation.translated(values):
            if item.value is None or item.secret:
                manual.setdefault((item.reason, item.manual), {}).update(dict.fromkeys(item.sources))
        for part, fix in translation.left_out(values):
            manual.setdefault(("", fix), {})[part] = None
        for name in (name for name in table.ETCD_TYPE if isinstance(values.get(name), translation.Unreadable)):
            manual[f"its template fails: {values[name].reason}", "for stacked etcd, remove the group etcd"] = {
                name: None
            }
    for (reason, fix), sources in manual.items():
        yield f"Not translated: {', '.join(sources)}{reason and f', because {reason}'}.{fix and f' Fix: {fix}.'}"
    # By host, because one may enable what another disables. Hosts of etcd lack the cluster's choice of pod network.
    everywhere = {name: value for values in theirs.values() for name, value in values.items() if value is not None}
    untranslated: dict[str, set[str]] = {}
    for values in theirs.values():
        for ours, found in translation.untranslated({**everywhere, **values}).items():
            untranslated.setdefault(ours, set()).update(found)
    yield from defaults.losses({name for others in untranslated.values() for name in others})
    for ours, others in sorted(untranslated.items(), key=lambda pair: not pair[0]):
        yield f"Not translated: {', '.join(sorted(others))}.{f' Use {ours}.' if ours else ''}"


def beside_cluster(found: Adopted, theirs: Mapping[str, Values]) -> Adopted:
    """Add what only Kubespray's inventory knows to the inventory of a running cluster.

    It is commented out, because it would reconfigure the container runtime or reinstall add-ons.
    """
    first = next(iter(theirs.values()), {})
    wanted = translation.combined(translation.translated(first))
    offered = [
        Setting(name, wanted[name], "From Kubespray's inventory. The cluster does not store it.", offered=True)
        for name in NOT_STORED
        if name in wanted and name not in {setting.name for setting in found.settings}
    ]
    return Adopted(found.groups, [*found.settings, *offered, *(Setting("", None, line) for line in remarks(theirs))])
