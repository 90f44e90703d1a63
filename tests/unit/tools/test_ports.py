# SPDX-License-Identifier: GPL-3.0-or-later
"""A chosen port stays free until its server binds it."""

import socket
import subprocess
import sys

from tests import ports
from tools import paths


def test_another_process_gets_other_ports():
    own = {ports.free_port() for __ in range(5)}
    program = "from tests.ports import free_port; print(*(free_port() for __ in range(5)))"
    others = subprocess.check_output([sys.executable, "-c", program], cwd=paths.ROOT, text=True)
    assert len(own | {*map(int, others.split())}) == 10


def test_a_port_in_use_is_passed_over(monkeypatch):
    with socket.create_server((ports.LOOPBACK, 0)) as server:
        monkeypatch.setattr(ports, "_candidates", iter([server.getsockname()[1], *ports.PORTS]))
        assert ports.free_port() in ports.PORTS
