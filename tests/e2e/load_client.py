# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on a node for load.py. From a pod's network namespace, it calls other pods, a Service and the API at 10 Hz each.

    python3 load_client.py SETTINGS.json

It finds the pod by its process, so it works with every container runtime, and follows the pod when that is replaced.
A slow request does not delay the next one. Each request prints: start, seconds, kind, target, and "ok" or the error.
"""

from __future__ import annotations

import contextlib
import ctypes
import http.client
import itertools
import json
import os
import ssl
import sys
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

POD, SERVICE, API = "pod", "service", "api"
OK = "ok"
INTERVAL = 0.1
TIMEOUT, API_TIMEOUT = 2.0, 5.0
# A TLS handshake for each request would take a fifth of a core on five nodes.
API_CONNECTION_SECONDS = 1.0


def find_pod(prefix: str) -> Path | None:
    """The network namespace of the agnhost whose pod's name begins so."""
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if b"/agnhost\0" in (process / "cmdline").read_bytes() and (
                f"\0HOSTNAME={prefix}".encode() in b"\0" + (process / "environ").read_bytes()
            ):
                return process / "ns/net"
    return None


class Client:
    """The response to its API request is a ConfigMap that lists the pods to call, as NODE/POD/ADDRESS."""

    def __init__(self, settings: dict[str, Any]) -> None:
        self.settings = settings
        self.peers: list[str] = []
        self._timeout, self._api_timeout = (seconds * settings["slowness"] for seconds in (TIMEOUT, API_TIMEOUT))
        self._namespace: Path | None = None
        self._home = os.open("/proc/self/ns/net", os.O_RDONLY)
        self._libc = ctypes.CDLL(None, use_errno=True)
        self._tls = ssl.create_default_context(cafile=settings["ca"])
        self._idle: deque[tuple[float, http.client.HTTPConnection]] = deque()

    def _enter(self, namespace: int) -> None:
        if self._libc.setns(namespace, 0):
            raise OSError(ctypes.get_errno(), "setns failed")

    def _connect(self, connection: http.client.HTTPConnection) -> None:
        """The thread leaves the namespace again, or it would keep that of a deleted pod alive."""
        if self._namespace is None:
            raise ProcessLookupError("the client's pod is not running")
        with self._namespace.open("rb") as namespace:
            self._enter(namespace.fileno())
        try:
            connection.connect()
        finally:
            self._enter(self._home)

    def _get(self, connection: http.client.HTTPConnection, path: str, **headers: str) -> str:
        connection.request("GET", path, headers=headers)
        response = connection.getresponse()
        body = response.read().decode(errors="replace")
        if response.status != 200:
            raise ValueError(f"HTTP {response.status} {body[:200]}")
        return body

    def hostname(self, address: str, expected: str) -> None:
        """Over a new connection. Another pod's response is a failure: two pods then have one address."""
        new = http.client.HTTPConnection(address, self.settings["port"], timeout=self._timeout)
        with contextlib.closing(new):
            self._connect(new)
            name = self._get(new, "/hostname")
        if not name.startswith(expected):
            raise ValueError(f"the response came from {name}")

    def api(self) -> None:
        """Like Go's HTTP client, it repeats a GET if the server has closed a connection that was used before."""
        with contextlib.suppress(IndexError, ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError):
            self._read_peers(*self._idle.pop())
            return
        host, port = self.settings["api"]
        new = http.client.HTTPSConnection(host, port, timeout=self._api_timeout, context=self._tls)
        new.auto_open = 0
        self._connect(new)
        self._read_peers(time.monotonic(), new)

    def _read_peers(self, opened: float, connection: http.client.HTTPConnection) -> None:
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(connection.close)
            body = self._get(connection, self.settings["path"], Authorization=f"Bearer {self.settings['token']}")
            listed = json.loads(body)["data"]["pods"].split()
            self.peers = [peer for peer in listed if peer.partition("/")[0] != self.settings["node"]]
            if connection.sock and time.monotonic() - opened < API_CONNECTION_SECONDS:
                cleanup.pop_all()
                self._idle.append((opened, connection))

    def run(self) -> None:
        service, interval = self.settings["service"], INTERVAL * self.settings["slowness"]
        with ThreadPoolExecutor(int((2 * TIMEOUT + API_TIMEOUT) / INTERVAL)) as pool:
            for number in itertools.count():
                if not (self._namespace and self._namespace.exists()):
                    self._idle.clear()
                    self._namespace = find_pod(self.settings["pod"])
                pool.submit(record, API, self.settings["api"][0], self.api)
                pool.submit(record, SERVICE, service, self.hostname, service, self.settings["application"])
                if peers := self.peers:
                    peer = peers[number % len(peers)]
                    _node, name, address = peer.split("/")
                    pool.submit(record, POD, peer, self.hostname, address, name)
                time.sleep(interval - time.monotonic() % interval)


def record(kind: str, target: str, request: Callable[..., None], *arguments: str) -> None:
    started, outcome = time.time(), OK
    try:
        request(*arguments)
    except Exception as error:  # the pool would drop it silently
        outcome = " ".join(f"{type(error).__name__}: {error}".split())
    os.write(1, f"{started:.3f} {time.time() - started:.3f} {kind} {target} {outcome}\n".encode())


if __name__ == "__main__":
    Client(json.loads(Path(sys.argv[1]).read_text())).run()
