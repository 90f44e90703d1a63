# SPDX-License-Identifier: GPL-3.0-or-later
"""Ports for servers that a test starts as programs, and that bind some time after the port was chosen."""

from __future__ import annotations

import itertools
import socket
from contextlib import ExitStack

LOOPBACK = "127.0.0.1"
# Below the ephemeral ports, which the kernel gives to any connection at any time (ip_local_port_range, from 32768).
PORTS = range(21000, 30000)
_candidates = itertools.cycle(PORTS)
_reserved = ExitStack()


def free_port() -> int:
    """A TCP port that no other caller gets while this process lives. The UDP port of that number is the reservation."""
    for port in itertools.islice(_candidates, len(PORTS)):
        with ExitStack() as attempt:
            try:
                attempt.enter_context(socket.socket(type=socket.SOCK_DGRAM)).bind((LOOPBACK, port))
                with socket.socket() as probe:
                    probe.bind((LOOPBACK, port))
            except OSError:
                continue
            _reserved.push(attempt.pop_all())
            return port
    raise OSError(f"no port from {PORTS.start} to {PORTS[-1]} is free")
