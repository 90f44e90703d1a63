# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The preflight rules about the version and the data directory of the group etcd (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._core.finding import ERROR, Finding
from ....module_utils._core.paths import ETCD_DATA
from ....module_utils._kubeadm.made_with import EXTERNAL
from ....module_utils._kubeadm.state import COMPLETE
from ....module_utils._operations.etcd_instance import versions
from ....module_utils._version.etcd import shown
from ....module_utils._version.releases import oldest_external_etcd
from ..._inventory.groups import ETCD_BESIDE
from ..inventory.rules_version import wanted
from .model import ETCD, Observed, Thresholds, section

CHECK = "ExternalEtcdVersion"
# The role variables that the rule reads.
VARIABLES = ("etcd_version", "etcd_kubernetes_version")


def version(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """kubeadm init accepts the version. Joins and upgrades do not run that check.

    Source: ExternalEtcdVersionCheck and its only use, in cmd/kubeadm/app/preflight/checks.go.
    """
    kubernetes = wanted(observed.inventory)
    if kubernetes is None or all(_ignores(observed, host) for host in _may_initialize(observed)):
        return
    least = oldest_external_etcd(kubernetes)
    for host in observed.inventory.group(ETCD):
        variable, value, text = _chosen(observed, host)
        found = versions.parse(text)
        if found and found < least:
            fix = f"use a bundle with etcd {shown(least)} or newer"
            if variable == "etcd_version":
                fix = f"set etcd_version to {shown(least)} or newer"
            yield Finding(
                "etcd.version",
                ERROR,
                f"etcd {shown(found)} is older than {shown(least)}, the minimum that kubeadm {kubernetes} requires",
                f"{fix}; to use this etcd anyway, add {CHECK} to kubeops_ignore_preflight",
                (host,),
                variable=variable,
                value=value,
            )


def _may_initialize(observed: Observed) -> list[str]:
    """The hosts that may run kubeadm init. Workers do not count as a cluster: they outlive it in a rebuild."""
    hosts = [host for host in observed.inventory.control_planes if host in observed.facts]
    return [] if observed.cluster_answers or COMPLETE in map(observed.state, hosts) else hosts


def _ignores(observed: Observed, host: str) -> bool:
    """kubeadm compares the names in lower case (setHasItemOrAll in checks.go)."""
    inventory = observed.inventory
    names = inventory.value("kubeops_ignore_preflight", host)
    extra = section(section(inventory.value("kubeops_kubeadm_extra", host), "InitConfiguration"), "nodeRegistration")
    return any(str(name).lower() in ("all", CHECK.lower()) for name in extra.get("ignorePreflightErrors") or names)


def _chosen(observed: Observed, host: str) -> tuple[str, str, str]:
    """The variable that selects the host's etcd, its value, and that etcd's version; empty for the role's default."""
    inventory, own = observed.inventory, observed.inventory.variables.get(host, {})
    if (own.get("etcd_source") or inventory.value("kubeops_package_source", host)) != "bundle":
        given = str(own.get("etcd_version") or "")
        return "etcd_version", given, given
    variable, path = "kubeops_bundle", str(inventory.value("kubeops_bundle", host))
    kubernetes = "v" + str(own.get("etcd_kubernetes_version") or wanted(inventory)).removeprefix("v")
    bundled = (
        str(file.get("version"))
        for file in _manifest(observed, path).get("files", ())
        if (file.get("kind"), file.get("name")) == ("tool", ETCD)
        and kubernetes in (file.get("kubernetes") or [kubernetes])
    )
    return variable, path, next(bundled, "")


def _manifest(observed: Observed, path: str) -> Mapping[str, Any]:
    """Empty if it is unreadable, which the installation reports."""
    found = observed.around.bundle
    if found is None or path != observed.inventory.value("kubeops_bundle"):
        try:
            found = observed.around.document(f"{path}/manifest.json")
        except ValueError:
            return {}
    return found if isinstance(found, Mapping) else {}


def beside_kubeadm(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Data in the directory of stacked etcd makes a new node look set up. A node that was taken over has it there."""
    inventory = observed.inventory
    taken = [
        host
        for host in inventory.control_planes
        if host in inventory.group(ETCD)
        and host in observed.facts
        and inventory.variables.get(host, {}).get("etcd_data_dir", ETCD_DATA) == ETCD_DATA
        and section(observed.kubernetes(host), "made_with").get("etcd") != EXTERNAL
        and not (observed.cluster_exists and section(observed.kubernetes(host), "markers").get("etcd_service"))
    ]
    if taken:
        yield Finding(
            "groups.etcd_beside_kubeadm",
            ERROR,
            f"these hosts are in both groups, but kubeadm reserves their etcd_data_dir, {ETCD_DATA}, for stacked etcd",
            f"write etcd_data_dir: {ETCD_BESIDE} for only these hosts"
            if observed.cluster_exists
            else f"empty the group etcd to use stacked etcd, or write etcd_data_dir: {ETCD_BESIDE}",
            hosts=tuple(taken),
            variable="group",
            value="control_plane, etcd",
        )


RULES = (version, beside_kubeadm)
