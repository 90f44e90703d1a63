# SPDX-License-Identifier: GPL-3.0-or-later
"""Contexts for TLS, and what breaks on the way."""

from __future__ import annotations

import errno
import os
import ssl
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import http
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError


def test_a_context_that_verifies_nothing_reads_no_authorities_of_the_system() -> None:
    context = http.tls_context(None, None, None, insecure=True)
    assert (context.verify_mode, context.check_hostname) == (ssl.CERT_NONE, False)
    assert context.get_ca_certs() == []


def test_any_other_context_verifies() -> None:
    context = http.tls_context(None, None, None, insecure=False)
    assert (context.verify_mode, context.check_hostname) == (ssl.CERT_REQUIRED, True)


def certificate(path: Path, *options: str) -> str:
    """Create PATH with its key in PATH.key. It has only the extensions in the options, and key identifiers."""
    config = path.with_suffix(".cnf")
    config.write_text("[req]\ndistinguished_name = name\n[name]\n")
    request = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    files = ["-config", str(config), "-subj", f"/CN={path.name}", "-out", str(path), "-keyout", f"{path}.key"]
    subprocess.run([*request, *files, *options], check=True, capture_output=True)
    return str(path)


def handshake(ca_file: str, served: str, name: str) -> None:
    """In memory."""
    context, sent, received = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.MemoryBIO(), ssl.MemoryBIO()
    context.load_cert_chain(served, f"{served}.key")
    client = http.tls_context(ca_file, None, None, insecure=False).wrap_bio(received, sent, server_hostname=name)
    for side in (client, context.wrap_bio(sent, received, server_side=True)):
        with suppress(ssl.SSLWantReadError):
            side.do_handshake()
    client.do_handshake()


def test_a_ca_without_key_usage_is_accepted(tmp_path: Path) -> None:
    """`openssl req -x509` creates such a CA, and Python 3.13 rejects it by default."""
    ca, other = (certificate(tmp_path / name, "-addext", "basicConstraints=critical,CA:TRUE") for name in ("ca", "b"))
    served = certificate(tmp_path / "etcd", "-CA", ca, "-CAkey", f"{ca}.key", "-addext", "subjectAltName=DNS:etcd")
    handshake(ca, served, "etcd")
    for ca_file, name in ((other, "etcd"), (ca, "another")):
        with pytest.raises(ssl.SSLCertVerificationError):
            handshake(ca_file, served, name)


class Broken:
    """A connection on which one step fails."""

    def __init__(self, fails_in: str, error: OSError) -> None:
        self.fails_in, self.error = fails_in, error

    def _step(self, name: str) -> None:
        if name == self.fails_in:
            raise self.error

    def request(self, *_words: str, body: str) -> None:
        self._step("request")

    def getresponse(self) -> Broken:
        self._step("getresponse")
        return self

    def read(self) -> None:
        self._step("read")

    def close(self) -> None:
        pass


@pytest.mark.parametrize("number", [errno.EHOSTUNREACH, errno.ENETUNREACH, errno.ECONNRESET, errno.ETIMEDOUT])
@pytest.mark.parametrize(
    ("fails_in", "what"),
    [
        ("request", "no response from http://192.0.2.1/s"),
        ("getresponse", "no response from http://192.0.2.1/s"),
        ("read", "the response from http://192.0.2.1/s was interrupted"),
    ],
)
def test_a_lost_network_names_the_url(monkeypatch: pytest.MonkeyPatch, number: int, fails_in: str, what: str) -> None:
    error = OSError(number, os.strerror(number))
    monkeypatch.setattr(http, "_connection", lambda *_: Broken(fails_in, error))
    with pytest.raises(KubeopsError) as raised, http.open_stream("http://192.0.2.1/s", "{}") as answer:
        answer.read()
    assert (raised.value.what, raised.value.seen) == (what, f"{type(error).__name__}: {error}")


@pytest.mark.parametrize(("scheme", "port"), [("http", 80), ("https", 443)])
def test_an_ipv6_address_without_a_port(scheme: str, port: int) -> None:
    context = http.tls_context(None, None, None, insecure=True)
    connection = http._connection(urlsplit(f"{scheme}://[fd00:96::1]/readyz"), context, None, 1.0)
    assert (connection.host, connection.port) == ("fd00:96::1", port)


def test_a_replaced_ca_file_is_read_again(tmp_path: Path) -> None:
    """Requests share a context, but a CA rotation replaces the file while a module runs."""
    ca, other = (certificate(tmp_path / name, "-addext", "basicConstraints=critical,CA:TRUE") for name in ("ca", "b"))
    served = certificate(tmp_path / "api", "-CA", ca, "-CAkey", f"{ca}.key", "-addext", "subjectAltName=IP:127.0.0.1")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(served, f"{served}.key")
    with HTTPServer(("127.0.0.1", 0), BaseHTTPRequestHandler) as server, ThreadPoolExecutor(1) as pool:
        server.socket, server.timeout = context.wrap_socket(server.socket, server_side=True), 10
        url = f"https://127.0.0.1:{server.server_port}/"
        pool.submit(server.handle_request)
        assert http.request(url, ca_file=ca).status == 501
        Path(ca).write_bytes(Path(other).read_bytes())
        pool.submit(server.handle_request)
        with pytest.raises(KubeopsError, match="CERTIFICATE_VERIFY_FAILED"):
            http.request(url, ca_file=ca)
