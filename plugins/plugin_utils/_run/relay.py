# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Forwards a loopback port of the controller through a command, such as ssh to a node.

The node runs a few lines of Python instead of sshd's own forwarding, because hardened hosts set AllowTcpForwarding no.
"""

from __future__ import annotations

import shlex
import socket
import subprocess
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

LOOPBACK = "127.0.0.1"
PROGRAM = """\
import os, socket, sys, threading
server = socket.create_connection((sys.argv[1], int(sys.argv[2])), 10)
server.settimeout(None)
def copy(read, write):
    try:
        for data in iter(read, b""):
            write(data)
    finally:
        os._exit(0)
def reply(data):
    sys.stdout.buffer.write(data)
    sys.stdout.buffer.flush()
threading.Thread(target=copy, args=(lambda: os.read(0, 65536), server.sendall)).start()
copy(lambda: server.recv(65536), reply)
"""


def remote_command(python: str, address: str, port: int) -> str:
    """A shell command that connects its standard input and output to a TCP port."""
    return shlex.join([python, "-IS", "-c", PROGRAM, address, str(port)])


@contextmanager
def forwarded(argv: Sequence[str], log: Path) -> Iterator[int]:
    """Yield a loopback port. Each connection to it becomes standard input and output of a new process."""
    processes: list[subprocess.Popen[bytes]] = []
    closing = threading.Event()

    def serve() -> None:
        while True:
            with listener.accept()[0] as client:
                if closing.is_set():
                    return
                processes.append(subprocess.Popen(argv, stdin=client.fileno(), stdout=client.fileno(), stderr=errors))

    with socket.create_server((LOOPBACK, 0)) as listener, log.open("ab") as errors:
        port = listener.getsockname()[1]
        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        try:
            yield port
        finally:
            closing.set()
            socket.create_connection((LOOPBACK, port)).close()  # wakes accept()
            thread.join()
            for process in processes:
                process.kill()
                process.wait()
