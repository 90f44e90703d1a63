# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds an inventory for a new cluster from a Kubespray inventory (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._core import paths
from ....module_utils._core.errors import Refusal
from ....module_utils._version.releases import NEWEST
from ..._inventory import groups as other_groups
from ..._inventory.adoption import CONTROL_PLANE_TAINT, Adopted, Setting
from ..._inventory.kubespray import names, table, translation
from ..._inventory.kubespray.table import Values
from ..._inventory.schema import BY_NAME, CONTROL_PLANE, WORKERS

TAINTS = "kubeops_node_taints"
# Replaces Kubespray's default, a proxy on each worker.
LOCAL_BALANCER = {"kubeops_load_balancer": "local", "kubeops_endpoint": "127.0.0.1:8443"}
NOT_STORED = ("kubeops_registry_mirrors", "kubeops_no_proxy", "kubeops_extra_addons")
# Where the inventory does not set these, Kubespray's defaults apply instead of ours.
IMPLIED = ("kube_network_plugin", "kube_pods_subnet", "kube_service_addresses")


def adopted(groups: Mapping[str, Sequence[str]], theirs: Mapping[str, Values], ours: Mapping[str, Values]) -> Adopted:
    """theirs: each host's Kubespray variables. ours: its other variables, which win; None if they cannot be copied."""
    if not names.control_planes(groups):
        raise Refusal(
            "adopt_cluster_source is inventory, but this is not a Kubespray inventory",
            seen="the group kube_control_plane has no hosts",
            fix="give Kubespray's inventory with -i",
            rule="not_kubespray",
        )
    first = names.control_planes(groups)[0]
    stacked = translation.wants_stacked_etcd(theirs[first])
    members = {name: groups.get(name, ()) for name in (CONTROL_PLANE, WORKERS, *(() if stacked else ("etcd",)))}
    hosts = {
        host: _variables(host, groups, theirs[host], ours[host], stacked) for own in members.values() for host in own
    }
    shared = {
        name: value
        for name, value in hosts[first].items()
        if not _is_per_host(name)
        and all(own.get(name, value if _is_shared(name) else None) == value for own in hosts.values())
    }
    if len(members[CONTROL_PLANE]) > 1 and {*LOCAL_BALANCER, "kubeops_vip"}.isdisjoint(hosts[first]):
        shared |= LOCAL_BALANCER
    own = {host: {name: value for name, value in found.items() if name not in shared} for host, found in hosts.items()}
    settings = [*(Setting("", None, comment) for comment in remarks(theirs)), *_settings(shared)]
    skipped = sorted({name for values in ours.values() for name, value in values.items() if value is None})
    settings += [Setting("", None, f"Copy these variables yourself: {', '.join(skipped)}.")] if skipped else []
    # A host's variables are written in its first group only.
    listed = {name: {host: own.pop(host, {}) for host in group} for name, group in members.items() if group}
    return Adopted(listed, settings)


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
    given = {name: value for name, value in ours.items() if value is not None}
    found = {**given, **found, **{name: value for name, value in given.items() if value != []}}
    data = found.pop("etcd_data_dir", "")
    if not stacked and host in groups.get("etcd", ()) and data:
        found["etcd_data_dir"] = other_groups.ETCD_BESIDE if is_node and data.rstrip("/") == paths.ETCD_DATA else data
    return found


def _settings(shared: Values) -> Iterator[Setting]:
    order = list(BY_NAME)
    if "kubeops_version" not in shared:
        yield Setting("kubeops_version", f"{NEWEST}.0", "Required: the exact Kubernetes version.", offered=True)
    for name in sorted(shared, key=lambda one: order.index(one) if one in order else -1):
        yield Setting(name, shared[name])


def remarks(theirs: Mapping[str, Values]) -> Iterator[str]:
    """The variables that were not translated, with what replaces them."""
    manual: dict[str, list[str]] = {}
    for values in theirs.values():
        for item in translation.translated(values):
            if item.value is None or item.secret:
                manual[item.manual] = list(item.sources)
    for fix, sources in manual.items():
        yield f"Not translated: {', '.join(sources)}. Fix: {fix}."
    everywhere = {name: value for values in theirs.values() for name, value in values.items() if value is not None}
    for ours, sources in sorted(translation.untranslated(everywhere).items(), key=lambda pair: not pair[0]):
        yield f"Not translated: {', '.join(sources)}.{f' Use {ours}.' if ours else ''}"


def beside_cluster(found: Adopted, theirs: Mapping[str, Values]) -> Adopted:
    """Add what only Kubespray's inventory knows to the inventory of a running cluster.

    It is commented out, because it would reconfigure the container runtime or reinstall add-ons.
    """
    first = next(iter(theirs.values()), {})
    wanted = translation.combined(translation.translated(first))
    offered = [
        Setting(name, wanted[name], "From Kubespray's inventory. The cluster does not store it.", offered=True)
        for name in NOT_STORED
        if name in wanted and name not in {one.name for one in found.settings}
    ]
    return Adopted(found.groups, [*found.settings, *offered, *(Setting("", None, line) for line in remarks(theirs))])
