# SPDX-License-Identifier: GPL-3.0-or-later
"""Rewriting Secrets over one connection to an HTTPS server on loopback."""

from __future__ import annotations

import ssl
import threading
from datetime import timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import api
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.encryption import cluster
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue

HANG_UP = 0


def certificates(directory: Path) -> tuple[str, str]:
    key, own, day = issue.make_key("ecdsa-p256"), issue.make_key("ecdsa-p256"), timedelta(days=1)
    ca = issue.make_ca(key, "kubernetes", clock.now(), day)
    leaf = issue.Leaf("kube-apiserver", (), ("kubernetes",), ("127.0.0.1",), (issue.SERVER,))
    (directory / "ca.crt").write_bytes(ca)
    (directory / "own.pem").write_bytes(issue.sign(issue.make_csr(own, leaf), leaf, ca, key, clock.now(), day) + own)
    return str(directory / "ca.crt"), str(directory / "own.pem")


def test_throttling_is_waited_for_and_a_lost_connection_is_replaced(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    statuses, seen = iter([429, 200, 403, HANG_UP, 404]), list[tuple[str, int]]()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_PATCH(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            seen.append((self.path.rpartition("/")[2], self.client_address[1]))
            status = next(statuses)
            self.close_connection = status == HANG_UP
            if status != HANG_UP:
                self.send_response(status)
                self.send_header("Retry-After", "1")
                self.send_header("Content-Length", "0")
                self.end_headers()

    monkeypatch.setattr(api.time, "sleep", lambda _seconds: None)
    ca, own = certificates(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(own)
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        client = api.ApiClient(f"https://127.0.0.1:{server.server_port}", ca, own)
        failures = cluster._touch(client, ["ns/a", "ns/b", "ns/c", "ns/d"])
        server.shutdown()
    assert [name for name, __ in seen] == ["a", "a", "b", "c", "d"]
    assert len({port for __, port in seen[:4]}) == 1
    assert failures[0] == "ns/b: HTTP 403 Forbidden"
    assert [failure.partition(":")[0] for failure in failures] == ["ns/b", "ns/c"]


@pytest.mark.parametrize(
    ("failure", "seconds", "tried"),
    [("HTTP 403 Forbidden", 0.01, 200), ("HTTP 500 Internal Server Error", 1, 200), ("timed out", 30, 10)],
)
def test_only_slow_failures_keep_later_namespaces_from_being_rewritten(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, failure: str, seconds: float, tried: int
) -> None:
    seen = list[str]()

    def patch(_api: api.ApiClient, name: str) -> str:
        seen.append(name)
        return failure if name.startswith("billing/") else ""

    monkeypatch.setattr(cluster, "_patch", patch)
    monkeypatch.setattr(clock, "monotonic", lambda: len(seen) * seconds)
    names = [f"{namespace}/{number}" for namespace in ("billing", "shop") for number in range(100)]
    client = api.ApiClient("https://127.0.0.1:1", *certificates(tmp_path))
    if tried == len(names):
        assert len(cluster._touch(client, names)) == 100
    else:
        with pytest.raises(KubeopsError, match="could not be rewritten"):
            cluster._touch(client, names)
    assert seen == names[:tried]
