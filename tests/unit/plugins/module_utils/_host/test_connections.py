# SPDX-License-Identifier: GPL-3.0-or-later
"""The real ss, on connections to a server of the test."""

from __future__ import annotations

import os
import select
import shutil
import socket
from contextlib import ExitStack
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host import connections


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("ss"), reason="needs root and ss")
@pytest.mark.parametrize("listener", ["127.0.0.1", "::ffff:127.0.0.1"])
def test_only_remote_clients_of_that_port_are_reset(monkeypatch, listener):
    monkeypatch.setattr(connections, "LOOPBACK", ("127.0.0.1:", "[::ffff:127.0.0.1]"))
    monkeypatch.setattr(connections, "LASTING_SECONDS", 0)
    runner = Runner(SimpleNamespace(get_bin_path=lambda name, **_options: shutil.which(name), no_log_values=set()))
    family = {"family": socket.AF_INET6, "dualstack_ipv6": True} if ":" in listener else {}
    with ExitStack() as stack:
        api, other = (stack.enter_context(socket.create_server((listener, 0), **family)) for __ in range(2))

        def connect(server, source):
            client = socket.create_connection(("127.0.0.1", server.getsockname()[1]), source_address=(source, 0))
            stack.enter_context(server.accept()[0])
            return stack.enter_context(client)

        remote = [connect(api, "127.0.0.2") for __ in range(connections.AT_ONCE + 1)]
        kept = [connect(api, "127.0.0.1"), connect(other, "127.0.0.2")]
        connections.close_lasting(runner, api.getsockname()[1])
        assert select.select([*remote, *kept], [], [], 5)[0] == remote
