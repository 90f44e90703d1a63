# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a node from getting a kernel on which the cluster's Cilium exits, whoever installed it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.utils.display import Display

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._host.reboot import Kernels
from ....module_utils._network.cni.compatibility import CILIUM_KERNEL, cilium_needed, cilium_versions
from ....module_utils._version.version import numbers
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..create.repositories import newest
from . import patch


def facts(host: Host) -> dict[str, Any]:
    """Options of patch_facts with which it finds the kernel of a package update."""
    options = newest(host)
    return {name: options[name] for name in ("keep", "keep_minor", "proxies")}


def refuse_plan(host: Host, *, needed: Mapping[str, patch.Needs], pending: PerHost, seen: Result) -> None:
    """New packages count without a reboot, too, because any later boot starts their kernel."""
    due = [name for name in host["ansible_play_hosts"] if {patch.PACKAGES, patch.REBOOTS} & set(needed[name]["due"])]
    _refuse({name: pending[name].get("kernels") for name in due}, seen)


def refuse_node(host: Host, *, pending: Result, seen: Result) -> None:
    """For one node. It is repeated before the reboot, because a kernel may have been installed since the plan."""
    _refuse({host.name: pending.get("kernels")}, seen)


def _refuse(kernels: Mapping[str, Kernels | None], seen: Result) -> None:
    """A reboot does no further harm to a node that already runs such a kernel."""
    coming = {
        name: found["next"]
        for name, found in kernels.items()
        if found and numbers(found["running"]) < CILIUM_KERNEL <= numbers(found["next"])
    }
    hosts = some([f"{name}: {kernel}" for name, kernel in coming.items()], patch.SHOWN)
    for version in cilium_versions(seen["pod_networks"]) if coming else ():
        if needed := cilium_needed(version, min(coming.values())):
            raise Refusal(
                f"the agent of Cilium {version} exits on the kernel that the next boot would start",
                seen=hosts,
                fix=f"upgrade Cilium to {needed} or later first, as docs/cilium.md describes. Or hold the kernel's "
                "packages back, and remove that kernel where it is installed",
                rule="network.cilium_kernel",
            )
        if not numbers(version)[1:]:
            Display().warning(f"Cilium's image has no version in its tag, so it is unknown whether it runs on {hosts}")
