# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Flannel's VXLAN settings. With Windows nodes, all nodes need values that differ from the Linux defaults (pure).

https://github.com/flannel-io/flannel/blob/master/pkg/backend/vxlan/vxlan_windows.go rejects other values.
"""

from __future__ import annotations

import json

LINUX, WINDOWS = "linux", "windows"
PORT = 4789
BACKEND = {"Type": "vxlan", "VNI": 4096, "Port": PORT}
HNS_NETWORK = "flannel.4096"


def for_windows(chosen: str, windows_workers: bool) -> bool:
    """Whether the cluster has, or will get, settings that are compatible with Windows nodes."""
    return chosen == WINDOWS or (not chosen and windows_workers)


def of_network(config: str) -> str:
    """Which operating systems a cluster's VXLAN settings suit, from flannel's net-conf.json; empty if unknown."""
    try:
        backend = json.loads(config)["Backend"]
    except (ValueError, LookupError, TypeError):
        return ""
    return WINDOWS if backend == BACKEND else LINUX
