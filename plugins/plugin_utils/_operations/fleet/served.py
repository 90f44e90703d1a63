# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fetches the certificate at a context's server address. kubectl does not show it. No credentials are sent there."""

from __future__ import annotations

import socket
import struct
from collections.abc import Mapping
from urllib.parse import SplitResult, urlsplit

from ....module_utils._core import http
from ....module_utils._core.errors import KubeopsError
from ....module_utils._pki import load
from ....module_utils._pki.model import Certificate
from ..._rules.fleet.model import Context

SOCKS_PORT = 1080


def certificate(context: Context, environment: Mapping[str, str], timeout: float) -> Certificate:
    """The certificate is not verified, so an expired one is seen. Raises KubeopsError, OSError or HTTPException."""
    server = _url(context.server, "https")
    if server.scheme != "https":
        raise KubeopsError("the server's URL does not use TLS")
    host, port = server.hostname or "", server.port or 443
    proxy = context.proxy_url or proxy_of(host, port, environment)
    plain = (
        _tunnel(_url(proxy, "http"), host, port, timeout) if proxy else socket.create_connection((host, port), timeout)
    )
    unverified = http.tls_context(None, None, None, insecure=True)
    with plain, unverified.wrap_socket(plain, server_hostname=context.server_name or host) as tls:
        return load.certificates(tls.getpeercert(binary_form=True) or b"")[0]


def _url(text: str, scheme: str) -> SplitResult:
    return urlsplit(text if "://" in text else f"{scheme}://{text}")


def proxy_of(host: str, port: int, environment: Mapping[str, str]) -> str:
    """The proxy that kubectl takes from the environment; see golang.org/x/net/http/httpproxy (pure)."""
    proxy, exempt = (environment.get(name) or environment.get(name.lower(), "") for name in ("HTTPS_PROXY", "NO_PROXY"))
    return "" if http.bypasses(f"localhost,127.0.0.0/8,::1,{exempt.replace(' ', '')}", host, port) else proxy


def _tunnel(proxy: SplitResult, host: str, port: int, timeout: float) -> socket.socket:
    if proxy.scheme == "http":
        return http.tunnel(proxy, host, port, timeout)
    if proxy.scheme == "socks5" and not proxy.username:
        return _socks(socket.create_connection((proxy.hostname, proxy.port or SOCKS_PORT), timeout), host, port)
    raise KubeopsError("a certificate cannot be fetched through an HTTPS proxy, or a SOCKS proxy with a login")


def _socks(plain: socket.socket, host: str, port: int) -> socket.socket:
    """CONNECT by name without authentication, as in RFC 1928."""
    name = host.encode("idna")
    with plain.makefile("rb") as answers:
        plain.sendall(b"\x05\x01\x00")
        if answers.read(2) == b"\x05\x00":
            plain.sendall(b"\x05\x01\x00\x03" + bytes([len(name)]) + name + struct.pack("!H", port))
            reply = answers.read(5)
            if reply[:2] == b"\x05\x00":
                # The rest is the proxy's own address, whose first byte has been read, and its port.
                answers.read({1: 3, 4: 15}.get(reply[3], reply[4]) + 2)
                return plain
    plain.close()
    raise KubeopsError("the SOCKS proxy refused the connection")
