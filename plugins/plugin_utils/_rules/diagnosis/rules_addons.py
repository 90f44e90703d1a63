# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Objects of CoreDNS or kube-proxy were deleted (pure)."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ....module_utils._kubeadm.config import ADDONS
from .model import CLUSTER, Cause, Evidence
from .remedy import CREATE_CLUSTER, Fix, playbook
from .rules_pods import PROXY, proxy_replacement

HARM = {"coredns": "cluster DNS", PROXY: "Services"}


def missing_objects(seen: Evidence) -> Iterator[Cause]:
    """Pods that are still running hide this until they restart."""
    found = seen.cluster.get("kubeadm") or {}
    wanted = list(seen.variables.get("kubeops_addons", found.get("installed", ())))
    if proxy_replacement(seen):
        wanted = [name for name in wanted if name != PROXY]
    # Unless the inventory lists them, create_cluster takes a deleted workload for one that was removed on purpose.
    command = (
        CREATE_CLUSTER if "kubeops_addons" in seen.variables else playbook("create_cluster", kubeops_addons=wanted)
    )
    for addon in (name for name in ADDONS if name in wanted):
        objects = [f"{one['kind']} {one['name']}" for one in found.get("missing", ()) if one["addon"] == addon]
        if objects:
            fix = Fix("create_cluster recreates what is missing. Manual changes to these objects are lost", command)
            if addon == PROXY and seen.pods("calico-node"):
                fix = replace(
                    fix, risk="if Calico's eBPF mode replaces kube-proxy, set kubeops_addons: [coredns] instead"
                )
            what = f"objects of {addon} were deleted, which {HARM[addon]} cannot work without"
            lines = tuple(f"the {name} does not exist" for name in objects)
            yield Cause("addons.missing", (CLUSTER,), what, lines, fix, kind=f"addons.{addon}")
