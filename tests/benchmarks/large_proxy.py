# SPDX-License-Identifier: GPL-3.0-or-later
"""A proxy on loopback that injects errors into a real API server's lists of pods."""

from __future__ import annotations

import json
import re
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

from ansible_collections.kubeops.cluster.plugins.module_utils._core import http
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY, Session

from tests.api_server import LOOPBACK

ERRORS = (
    http.Response(500, {}, json.dumps({"kind": "Status", "message": "etcdserver: leader changed"}).encode()),
    http.Response(429, {"retry-after": "1"}, b"Too many requests, please try again later.\n"),
)
# A server may return fewer objects than the limit. With this many, even one node's pods have a second page.
SHORT_PAGE = 20


class Proxy(ThreadingHTTPServer):
    """Answers the first requests for later pages with ERRORS.

    sent: their statuses. offered, served: the continue tokens in responses, and those whose page was delivered.
    """

    request_queue_size = 128

    def __init__(self, session: Session) -> None:
        super().__init__((LOOPBACK, 0), Handler)
        ca, identity = str(session.directory / CA), str(session.directory / IDENTITY)
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=ca)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_cert_chain(session.directory / "server.pem")
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url = session.url
        self.forward = partial(http.request, ca_file=ca, cert_file=identity, key_file=identity, timeout=120)
        self.errors = iter(ERRORS)
        self.sent: list[int] = []
        self.offered: set[str] = set()
        self.served: set[str] = set()


class Handler(BaseHTTPRequestHandler):
    server: Proxy

    def relay(self) -> None:
        proxy, parts = self.server, urlsplit(self.path)
        lists_pods, tokens = parts.path == "/api/v1/pods", parse_qs(parts.query).get("continue", [])
        if lists_pods and tokens and (error := next(proxy.errors, None)):
            self.respond(error)
            proxy.sent.append(error.status)
            return
        path = re.sub(r"limit=\d+", f"limit={SHORT_PAGE}", self.path) if lists_pods and not proxy.sent else self.path
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        headers = {name: self.headers[name] for name in ("Accept", "Content-Type") if name in self.headers}
        answer = proxy.forward(proxy.url + path, method=self.command, body=body or None, headers=headers)
        with suppress(OSError):  # the client has timed out
            self.respond(answer)
            if lists_pods and answer.status == 200:
                proxy.served.update(tokens)
                proxy.offered.update(token.decode() for token in re.findall(rb'"continue":"([^"]+)"', answer.body))

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = relay  # noqa: N815

    def respond(self, answer: http.Response) -> None:
        self.send_response_only(answer.status)
        for name in answer.headers.keys() & {"content-type", "date", "retry-after"}:
            self.send_header(name, answer.headers[name])
        self.send_header("Content-Length", str(len(answer.body)))
        self.end_headers()
        self.wfile.write(answer.body)


@contextmanager
def running(session: Session) -> Iterator[Proxy]:
    with Proxy(session) as proxy:
        proxy.daemon_threads = False  # so that closing waits for the records of the last response
        threading.Thread(target=proxy.serve_forever).start()
        try:
            yield proxy
        finally:
            proxy.shutdown()
