# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Isolates this process and its children in a new network namespace."""

from __future__ import annotations

import ctypes
import os
import socket
from collections.abc import Iterable

from ..._core.errors import KubeopsError
from ..._core.runner import Runner

CLONE_NEWNET = 0x40000000  # unshare(2)
# A loaded tunnel module, such as Calico's ipip, puts its device into every namespace. It is down and has no route.
FALLBACK_TUNNELS = ("tunl0", "gre0", "gretap0", "erspan0", "sit0", "ip6tnl0", "ip6gre0", "ip_vti0", "ip6_vti0")


def leave(runner: Runner, addresses: Iterable[str]) -> None:
    """Enter a network namespace with only a loopback interface, which also gets these addresses. Irreversible.

    The components can then listen and connect as their flags say, but reach only each other.
    """
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.unshare(CLONE_NEWNET) != 0:
        raise KubeopsError(
            "cannot create a network namespace to isolate the copy of the control plane",
            seen=os.strerror(ctypes.get_errno()),
            fix="run as root, on a host whose kernel has network namespaces",
        )
    others = [name for __, name in socket.if_nameindex() if name != "lo" and name not in FALLBACK_TUNNELS]
    if others:
        raise KubeopsError(
            "the copy of the control plane would not be isolated from the network",
            seen=f"interfaces {', '.join(others)}",
        )
    runner.run(["ip", "link", "set", "lo", "up"], timeout=30)
    for address in addresses:
        runner.run(["ip", "address", "add", f"{address}/{128 if ':' in address else 32}", "dev", "lo"], timeout=30)
