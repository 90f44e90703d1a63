# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight rules about a kubelet unit or binaries that another tool installed, and a stopped kubelet (pure)."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core.finding import ERROR, WARNING, Finding
from ....module_utils._host.systemd.hold import HELD
from ....module_utils._kubeadm.state import COMPLETE
from .. import installation
from ..inventory.rules_version import wanted
from .model import Observed, Thresholds, section

RULE = "node.kubelet_unit"


def _source(observed: Observed, host: str) -> str:
    return str(observed.inventory.value("kubeops_package_source", host))


def kubelet_unit(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The kubelet reads the files that kubeadm writes, and this run does not switch a running one to them."""
    for host, facts in () if observed.taking_over else observed.nodes():
        seen, joined = facts.get("installation") or {}, observed.state(host) == COMPLETE
        installs = _source(observed, host) != "preinstalled"
        # An installed package is not installed again, so its drop-in does not come back.
        stays = joined and _source(observed, host) == "repository" and seen.get("drop_in_removed")
        if installs and installation.would_lose_settings(seen, _source(observed, host) == "bundle") and not stays:
            if joined:
                fix = "set kubeops_package_source to preinstalled for this host"
                yield installation.replaced("node.kubelet_replaced", host, seen, fix)
        elif seen and not (installs or joined or seen["has_kubeconfig"]) and "kubelet" in seen["binaries"]:
            found = (
                f"{seen['unit']} starts the kubelet without a kubeconfig" if seen["unit"] else "it has no kubelet unit"
            )
            fix = "set kubeops_package_source to bundle or repository for this host, which installs a unit"
            yield Finding(RULE, ERROR, f"the node cannot join: {found}", fix, (host,))
        else:
            yield from installation.unread("node.kubelet_files", host, seen)


def shadowed(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The binaries that this run installs are the ones that run. Other ones of the same version do no harm yet."""
    version = wanted(observed.inventory)
    for host, facts in observed.nodes():
        source, seen = _source(observed, host), facts.get("installation") or {}
        if source == "preinstalled" or observed.taking_over:
            continue
        bin_dir = observed.inventory.variables.get(host, {}).get("kubernetes_packages_bin_dir")
        directory = str(bin_dir if bin_dir and source == "bundle" else installation.PACKAGES_BIN_DIR)
        found = installation.shadowing(seen, directory)
        versions = {section(facts.get("binaries") or {}, name).get("version") for name in found}
        wrong = version is not None and versions != {str(version).lstrip("v")} and observed.state(host) != COMPLETE
        if found:
            yield Finding(
                "node.shadowed",
                ERROR if wrong else WARNING,
                f"{' and '.join(found.values())} would be used instead of what this collection installs in {directory}",
                "remove these files if the kubelet unit does not use them; or use a bundle, and set "
                "kubernetes_packages_bin_dir and upgrade_cluster_bin_dir to their directory",
                (host,),
            )


def held(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Only a warning, because the workers of a stopped cluster must not block its rebuild."""
    for host, facts in observed.nodes():
        if section(facts.get("services") or {}, "kubelet").get("state") == HELD:
            message = "stop_cluster has stopped the kubelet, and this run does not start it"
            yield Finding("node.kubelet_held", WARNING, message, "run start_cluster", (host,))


RULES = (kubelet_unit, shadowed, held)
