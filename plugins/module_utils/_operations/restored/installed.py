# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads on a control plane node what a migration changes, without the API."""

from __future__ import annotations

import os
import re
from typing import TypedDict

from ..._core import files, paths
from ..._health.diagnosis import leaked_addresses
from ..._host import static_pods
from ..._host.runtime import cri
from ..._kube import static_pod
from ..._kubeadm.probe import own_node_name
from ..._network.cni import bridge
from ..migration.network_model import ALLOCATE, BRIDGE, FLANNEL, NETWORK_NAMES

# Where each pod network has the node's own pod CIDRs, and how to find them there.
OWN_RANGES = {
    BRIDGE: (bridge.CONFLIST, r'"subnet": "([^"]+)"'),
    FLANNEL: ("/run/flannel/subnet.env", r"FLANNEL_(?:IPV6_)?SUBNET=(\S+)"),
}


class Installed(TypedDict):
    """A value is empty if it is unknown. migration: the text of the record of an unfinished one.

    migrated: an earlier migration has ended here.
    pod_subnet: the one that its controller manager allocates from. socket: that of the container runtime.
    """

    name: str
    migration: str
    migrated: bool
    plugin: str
    pod_subnet: str
    pod_cidrs: list[str]
    socket: str
    kernel: str


def observe() -> Installed:
    """Read this node's files."""
    plugin = NETWORK_NAMES.get(leaked_addresses.network_name(), "")
    manager = static_pod.parse(static_pods.manifest_text("kube-controller-manager"))
    ranges = OWN_RANGES.get(plugin)
    return {
        "name": own_node_name(),
        "migration": files.read_text(paths.MIGRATION) or "",
        "migrated": files.read_text(paths.MIGRATION_ENDED) is not None,
        "plugin": plugin,
        "pod_subnet": manager.argument("cluster-cidr") if manager.argument(ALLOCATE) == "true" else "",
        "pod_cidrs": re.findall(ranges[1], files.read_text(ranges[0]) or "") if ranges else [],
        "socket": cri.kubelet_socket(),
        "kernel": os.uname().release,
    }
