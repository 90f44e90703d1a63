# SPDX-License-Identifier: GPL-3.0-or-later
"""A ProxyCommand for ssh that adds round-trip time: ``delay.py SECONDS HOST PORT``.

It needs no netem, which some kernels lack. It delays what is sent, but does not imitate TCP's handshake or slow start.
"""

from __future__ import annotations

import os
import socket
import sys
import threading
import time
from queue import SimpleQueue


def relay(source: int, target: int, seconds: float) -> None:
    """Copy until the source ends. Each piece arrives so much later, without holding up those behind it."""
    pieces: SimpleQueue[tuple[float, bytes]] = SimpleQueue()

    def read() -> None:
        try:
            while data := os.read(source, 1 << 16):
                pieces.put((time.monotonic() + seconds, data))
        finally:
            pieces.put((0.0, b""))

    threading.Thread(target=read, daemon=True).start()
    for due, data in iter(pieces.get, (0.0, b"")):
        time.sleep(max(0.0, due - time.monotonic()))
        sent = 0
        while sent < len(data):
            sent += os.write(target, data[sent:])


def main(seconds: float, host: str, port: int) -> None:
    with socket.create_connection((host, port)) as peer:
        peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

        def send() -> None:
            relay(sys.stdin.fileno(), peer.fileno(), seconds / 2)
            peer.shutdown(socket.SHUT_WR)

        threading.Thread(target=send, daemon=True).start()
        relay(peer.fileno(), sys.stdout.fileno(), seconds / 2)


if __name__ == "__main__":
    main(float(sys.argv[1]), sys.argv[2], int(sys.argv[3]))
