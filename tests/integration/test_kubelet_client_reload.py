# SPDX-License-Identifier: GPL-3.0-or-later
"""A real API server's first request to a kubelet after a renewal. The kubelet is a TLS server that returns a log."""

from __future__ import annotations

import os
import ssl
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.renewal import renew
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server
from tests.e2e.cluster import FULL_ONLY

pytestmark = [FULL_ONLY, pytest.mark.skipif(os.geteuid() != 0, reason="a network namespace needs root")]
# The API server refuses to proxy to a loopback address.
ADDRESS = "10.99.0.1"
LOG = object_path("pods", "pod", "default") + "/log"


class Kubelet(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"a log")


@pytest.fixture
def _own_network() -> Iterator[None]:
    with Path("/proc/thread-self/ns/net").open("rb") as original:
        os.unshare(os.CLONE_NEWNET)
        try:
            subprocess.run(["sh", "-ec", f"ip link set lo up; ip address add {ADDRESS}/32 dev lo"], check=True)
            yield
        finally:
            os.setns(original, os.CLONE_NEWNET)


@contextmanager
def kubelet(directory: Path) -> Iterator[None]:
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=directory / CA)
    context.load_cert_chain(directory / "server.pem")
    context.verify_mode = ssl.CERT_OPTIONAL
    with ThreadingHTTPServer((ADDRESS, 10250), Kubelet) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def write_client(directory: Path, ca_cert: bytes, ca_key: bytes) -> None:
    pair = issue.issue(issue.Leaf("kubelet-client"), ca_cert, ca_key, clock.now(), api_server.DAY, "ecdsa-p256")
    (directory / "client.pem").write_bytes(b"".join(pair))


@pytest.mark.usefixtures("_own_network")
def test_the_renewal_takes_the_request_that_fails(tmp_path: Path) -> None:
    key = issue.make_key("ecdsa-p256")
    write_client(tmp_path, issue.make_ca(key, "unused", clock.now(), api_server.DAY), key)
    flags = ["--kubelet-client-certificate=client.pem", "--kubelet-client-key=client.pem"]
    with (
        api_server.running(tmp_path, *flags, "--disable-admission-plugins=ServiceAccount") as session,
        kubelet(tmp_path),
    ):
        api = ApiClient(session.url, str(tmp_path / CA), str(tmp_path / IDENTITY), retries=False)
        status = {"addresses": [{"type": "InternalIP", "address": ADDRESS}]}
        api.create(object_path("nodes", ""), {"metadata": {"name": "cp1"}, "status": status})
        spec = {"nodeName": "cp1", "containers": [{"name": "main", "image": "none"}]}
        api.create(object_path("pods", "", "default"), {"metadata": {"name": "pod"}, "spec": spec})
        authority = [(tmp_path / name).read_bytes() for name in (CA, "ca.key")]
        write_client(tmp_path, *authority)
        time.sleep(renew.CLIENT_CACHE_SECONDS)
        assert [api.request(LOG).status for __ in range(2)] == [500, 200], "without the renewal's request"
        write_client(tmp_path, *authority)
        renew.load_kubelet_client(api, "cp1")
        assert api.request(LOG).status == 200
