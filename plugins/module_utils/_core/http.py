# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""HTTPS requests over the standard library, with client certificates and a fixed server name."""

from __future__ import annotations

import base64
import http.client
import ipaddress
import json
import shutil
import socket
import ssl
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path
from typing import IO, Any
from urllib.parse import SplitResult, unquote, urlsplit

from .errors import KubeopsError

# A URL whose host is the percent-encoded path of a socket.
SOCKET_SCHEME = "http+unix"
PROXY_SECONDS = 15.0
_FAILURES = (OSError, http.client.HTTPException, ValueError)


@dataclass(frozen=True)
class Upload:
    """A body that is read from a file while it is sent. size is in bytes."""

    file: IO[bytes]
    size: int


@dataclass(frozen=True)
class Response:
    """status is the HTTP code; header names are lower case."""

    status: int
    headers: Mapping[str, str]
    body: bytes

    @property
    def text(self) -> str:
        """The body as UTF-8."""
        return self.body.decode("utf-8", "replace")


def request(
    url: str,
    *,
    method: str = "GET",
    body: bytes | str | Upload | None = None,
    headers: Mapping[str, str] | None = None,
    ca_file: str | None = None,
    cert_file: str | None = None,
    key_file: str | None = None,
    server_name: str | None = None,
    timeout: float = 5.0,
    insecure: bool = False,
    ca: str | None = None,
    proxy: str = "",
    into: IO[bytes] | None = None,
) -> Response:
    """One request on one connection; proxies of the environment are not used.

    server_name: name the server's certificate is verified for, where it differs from
    the url's host. timeout: seconds for each network operation. insecure: do not
    verify the certificate. Any HTTP status is a Response; KubeopsError is raised when
    no answer came.

    ca: like ca_file, as PEM text. proxy: URL of an HTTP proxy that tunnels an https
    request. into: receives the body of a response with status 200.
    """
    parts = urlsplit(url)
    sent = dict(headers or {})
    payload: bytes | IO[bytes] | None = body.encode("utf-8") if isinstance(body, str) else None
    if isinstance(body, Upload):
        sent["Content-Length"], payload = str(body.size), body.file
    elif isinstance(body, bytes):
        payload = body
    target, connected = parts.path + (f"?{parts.query}" if parts.query else ""), False
    try:
        contents = tuple(Path(path).read_bytes() for path in (ca_file, cert_file, key_file) if path)
        without_tls = parts.scheme in ("http", SOCKET_SCHEME)
        context = _shared_context(ca_file, cert_file, key_file, insecure or without_tls, ca, contents)
        connection = _connection(parts, context, server_name, timeout, proxy)
        try:
            connection.connect()
            connected = True
            # A server that rejects an upload early has already sent the reason.
            with suppress(BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
                connection.request(method, target or "/", body=payload, headers=sent)
            return _response(connection, into)
        finally:
            connection.close()
    except _FAILURES as error:
        raise _no_response(url, error, connected) from error


@lru_cache(maxsize=8)
def _shared_context(
    ca_file: str | None, cert_file: str | None, key_file: str | None, insecure: bool, ca: str | None, _contents: object
) -> ssl.SSLContext:
    """Parsing the files takes longer than a request. They are parsed again when their contents change."""
    return tls_context(ca_file, cert_file, key_file, insecure, ca)


class KeptConnection:
    """Many requests to one HTTPS server over one connection. After an error, the next request connects again.

    connect_timeout: seconds for connecting, if that should fail sooner than a request.
    """

    def __init__(
        self,
        url: str,
        context: ssl.SSLContext,
        timeout: float,
        server_name: str | None = None,
        connect_timeout: float | None = None,
    ) -> None:
        self._url, self._timeout = url, timeout
        self._connection = _connection(urlsplit(url), context, server_name, connect_timeout or timeout)

    def request(self, method: str, path: str, headers: Mapping[str, str], body: str | None = None) -> Response:
        """Return the response with any HTTP status; raises KubeopsError if the server does not respond."""
        connected = False
        try:
            if self._connection.sock is None:
                self._connection.connect()
            connected = True
            self._connection.sock.settimeout(self._timeout)
            self._connection.request(method, path, body=body, headers=dict(headers))
            return _response(self._connection)
        except _FAILURES as error:
            self.close()
            raise _no_response(self._url + path, error, connected) from error

    def close(self) -> None:
        """Close the connection."""
        self._connection.close()


def _response(connection: http.client.HTTPConnection, into: IO[bytes] | None = None) -> Response:
    answer = connection.getresponse()
    if into and answer.status == 200:
        shutil.copyfileobj(answer, into)
        if answer.length:
            raise http.client.IncompleteRead(b"", answer.length)
    return Response(answer.status, {name.lower(): value for name, value in answer.getheaders()}, answer.read())


def _no_response(url: str, error: Exception, connected: bool) -> KubeopsError:
    """interrupted: a live server has broken off. One that is down, hangs or rejects the client has not."""
    broken = isinstance(error, (ConnectionError, ssl.SSLEOFError, http.client.IncompleteRead))
    details = {"no_answer": True, **({"interrupted": True} if connected and broken else {})}
    return KubeopsError(f"no response from {url}", f"{type(error).__name__}: {error}", details=details)


def peer_certificate(host: str, port: int, timeout: float) -> bytes:
    """Return the server's certificate (DER) from an unverified TLS handshake without a client certificate.

    The host name is sent for SNI. With TLS 1.3, the server's certificate arrives before it rejects a client without
    one. Raises OSError, or ValueError for an invalid host.
    """
    context = tls_context(None, None, None, insecure=True)
    plain = socket.create_connection((host, port), timeout)
    with plain, context.wrap_socket(plain, server_hostname=host or None) as tls:
        return tls.getpeercert(binary_form=True) or b""


@contextmanager
def open_stream(
    url: str,
    body: str,
    *,
    ca_file: str | None = None,
    cert_file: str | None = None,
    key_file: str | None = None,
    timeout: float = 60.0,
) -> Iterator[http.client.HTTPResponse]:
    """POST, and yield the response for streaming; see request for the options.

    Raises KubeopsError if the connection fails or breaks, also during reading. The caller should only read inside the
    block, or its own OSError would be reported as a network error.
    """
    parts = urlsplit(url)
    what = f"no response from {url}"
    try:
        connection = _connection(parts, tls_context(ca_file, cert_file, key_file, False), None, timeout)
        try:
            connection.request("POST", parts.path, body=body)
            answer = connection.getresponse()
            what = f"the response from {url} was interrupted"
            yield answer
        finally:
            connection.close()
    except (OSError, http.client.HTTPException) as error:
        raise KubeopsError(what, seen=f"{type(error).__name__}: {error}") from error


def get_json(url: str, **options: Any) -> Any:
    """GET (or what options say, see request) and decode; raises KubeopsError unless 2xx JSON."""
    response = request(url, **options)
    if not 200 <= response.status < 300:
        raise KubeopsError(
            f"{url} returned HTTP {response.status}",
            seen=response.text[:500],
            details={"status": response.status},
        )
    try:
        return json.loads(response.body)
    except ValueError as error:
        raise KubeopsError(f"{url} did not return JSON", seen=response.text[:500]) from error


class _NamedHTTPSConnection(http.client.HTTPSConnection):
    """Connects to one host and verifies the certificate for another name."""

    def __init__(
        self,
        host: str,
        port: int | None,
        timeout: float,
        context: ssl.SSLContext,
        server_name: str,
        proxy: str,
    ) -> None:
        super().__init__(host, port, timeout=timeout, context=context)
        self._tls = context
        self._server_name = server_name
        self._proxy = proxy

    def connect(self) -> None:
        if self._proxy:
            plain = tunnel(urlsplit(self._proxy), self.host, self.port, PROXY_SECONDS)
            plain.settimeout(self.timeout)
        else:
            plain = socket.create_connection((self.host, self.port), self.timeout)
        try:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # as http.client does
            self.sock = self._tls.wrap_socket(plain, server_hostname=self._server_name)
        except BaseException:
            plain.close()
            raise


def bypasses(no_proxy: str, host: str, port: int) -> bool:
    """Whether a list of hosts, domains and networks includes this host; see golang.org/x/net/http/httpproxy."""
    return any(_exempts(entry.removesuffix(f":{port}"), host) for entry in no_proxy.lower().replace(",", " ").split())


def _exempts(entry: str, host: str) -> bool:
    try:
        return ipaddress.ip_address(host) in ipaddress.ip_network(entry.strip("[]"), strict=False)
    except ValueError:  # one of them is a name
        return entry in ("*", host) or host.endswith("." + entry.lstrip("*."))


def tunnel(proxy: SplitResult, host: str, port: int, timeout: float) -> socket.socket:
    """Connect to a host through an HTTP proxy. Raises OSError or HTTPException."""
    authority = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
    lines = [f"CONNECT {authority} HTTP/1.1", f"Host: {authority}"]
    if proxy.username:
        login = unquote(f"{proxy.username}:{proxy.password or ''}")
        lines.append(f"Proxy-Authorization: Basic {base64.b64encode(login.encode()).decode()}")
    with ExitStack() as on_error:
        connection = on_error.enter_context(socket.create_connection((proxy.hostname, proxy.port or 80), timeout))
        connection.sendall("\r\n".join([*lines, "", ""]).encode())
        with http.client.HTTPResponse(connection, method="CONNECT") as answer:
            answer.begin()
        if answer.status != 200:
            raise ConnectionError(f"the proxy returned HTTP {answer.status} {answer.reason}")
        on_error.pop_all()
    return connection


def open_socket(parts: SplitResult, timeout: float | None) -> socket.socket:
    """Connect to the Unix socket that a URL of SOCKET_SCHEME names."""
    connection = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    connection.settimeout(timeout)
    connection.connect(unquote(parts.netloc))
    return connection


class _SocketConnection(http.client.HTTPConnection):
    """Speaks HTTP over a Unix socket."""

    def __init__(self, parts: SplitResult, timeout: float) -> None:
        super().__init__("localhost", timeout=timeout)
        self._parts = parts

    def connect(self) -> None:
        self.sock = open_socket(self._parts, self.timeout)


def _connection(
    parts: SplitResult, context: ssl.SSLContext, server_name: str | None, timeout: float, proxy: str = ""
) -> http.client.HTTPConnection:
    if parts.scheme == SOCKET_SCHEME:
        return _SocketConnection(parts, timeout)
    # Without a port, http.client would take the last part of an IPv6 address for one.
    host = parts.hostname or ""
    if parts.scheme == "http":
        return http.client.HTTPConnection(host, parts.port or 80, timeout=timeout)
    return _NamedHTTPSConnection(host, parts.port or 443, timeout, context, server_name or host, proxy)


def tls_context(
    ca_file: str | None, cert_file: str | None, key_file: str | None, insecure: bool, ca: str | None = None
) -> ssl.SSLContext:
    """Return a context that verifies the server and presents the client certificate; files are PEM."""
    if insecure:
        # Not the default context: that one reads all CAs of the system first, which takes longer than the handshake.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    else:
        context = ssl.create_default_context(cafile=ca_file, cadata=ca)
        if ca_file or ca:
            # Python 3.13 rejects a CA without the keyUsage extension, such as Kubespray's for etcd. Go accepts it.
            context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    if cert_file:
        context.load_cert_chain(cert_file, key_file)
    return context
