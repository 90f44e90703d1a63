# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real haproxy on loopback at its connection limit, and keepalived's check script."""

from __future__ import annotations

import os
import re
import shutil
import socket
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer import check, haproxy
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer.model import Backend, Haproxy

from tests.lab.paths import Paths
from tests.ports import LOOPBACK, free_port

LIMIT = 5


def haproxy_command() -> list[str]:
    """This machine's haproxy, or that of the lab's image with the image's libraries."""
    if installed := shutil.which("haproxy"):
        return [installed]
    for root in sorted(Paths.from_environment().cache.glob("base-*")):
        for loader in root.glob("usr/lib/*-linux-gnu/ld-linux-*"):
            if os.access(root / "usr/sbin/haproxy", os.X_OK):
                return [str(loader), "--library-path", str(loader.parent), str(root / "usr/sbin/haproxy")]
    pytest.skip("neither this machine nor a lab image has haproxy")


def test_a_full_haproxy_passes_the_check_and_keeps_its_limit(tmp_path: Path) -> None:
    port, monitor = free_port(), free_port()
    script = ["bash", "-c", check.SCRIPT, "check", str(monitor)]
    with ExitStack() as stack:
        server = stack.enter_context(socket.create_server((LOOPBACK, 0)))
        backends = (Backend("cp1", LOOPBACK, server.getsockname()[1]),)
        text = haproxy.render(Haproxy(port, backends, LOOPBACK, max_connections=LIMIT, monitor_port=monitor))
        # No privileges, no files of the host, and no health checks, which this server would fail.
        text = re.sub(r"(?m)^ +(chroot|user|group|stats socket|\S*server-state\S*|default-server check) .*\n", "", text)
        config = tmp_path / "haproxy.cfg"
        config.write_text(text.replace("bind *:", f"bind {LOOPBACK}:"))
        process = stack.enter_context(subprocess.Popen([*haproxy_command(), "-db", "-f", str(config)]))
        stack.callback(process.kill)
        deadline = time.monotonic() + 60
        while subprocess.run(script, check=False).returncode:
            assert process.poll() is None and time.monotonic() < deadline
            time.sleep(0.1)
        server.settimeout(30)
        for _ in range(LIMIT):
            stack.enter_context(socket.create_connection((LOOPBACK, port))).sendall(b"hello")
            stack.enter_context(server.accept()[0])
        stack.enter_context(socket.create_connection((LOOPBACK, port))).sendall(b"one too many")

        assert subprocess.run(script, check=False).returncode == 0
        server.settimeout(0.5)
        with pytest.raises(TimeoutError):
            server.accept()
