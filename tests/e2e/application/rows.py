# SPDX-License-Identifier: GPL-3.0-or-later
"""A client outside the cluster that writes numbered rows through the HTTPS address, ten a second."""

from __future__ import annotations

import base64
import http.client
import itertools
import json
import ssl
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from dataclasses import dataclass, field

from tests import quiet
from tests.e2e.background import in_background

from .site import Site

HOST = "notes.example.com"
TIMEOUT_SECONDS = 5
PER_SECOND = 10


@dataclass
class Rows:
    """acknowledged: when each row was. gap: the longest time without an acknowledgement, in the last `writing`."""

    address: str
    context: ssl.SSLContext
    acknowledged: dict[int, float] = field(default_factory=dict)
    gap: float = 0.0
    # Unique also on a cluster that has the rows of an earlier run.
    _numbers: Iterator[int] = field(default_factory=lambda: itertools.count(int(time.time() * 1000)))

    @classmethod
    def of(cls, site: Site) -> Rows:
        ca = base64.b64decode(site.get("-n cert-manager secret private-ca")["data"]["ca.crt"]).decode()
        return cls(site.lab_address(200), ssl.create_default_context(cadata=ca))

    def connect(self) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(self.address, 443, timeout=TIMEOUT_SECONDS)
        connection.connect()
        connection.sock = self.context.wrap_socket(connection.sock, server_hostname=HOST)
        return connection

    def serial_number(self) -> str:
        with closing(self.connect()) as connection:
            assert isinstance(connection.sock, ssl.SSLSocket)
            return str((connection.sock.getpeercert() or {})["serialNumber"])

    def write(self) -> bool:
        number = next(self._numbers)
        try:
            status, __ = self._request("POST", json.dumps({"id": number, "text": "row"}))
        except (OSError, http.client.HTTPException):
            return False
        if status == http.HTTPStatus.CREATED:
            self.acknowledged[number] = time.time()
        return number in self.acknowledged

    def lost(self) -> list[int]:
        expected = set(self.acknowledged.copy())  # before the read, because writes may go on
        status, body = self._request("GET")
        assert status == http.HTTPStatus.OK, body
        return sorted(expected - {row["id"] for row in json.loads(body)})

    @contextmanager
    def writing(self) -> Iterator[None]:
        """A slow request does not delay the next."""
        quiet.wait()
        began = time.time()
        try:
            with ThreadPoolExecutor(4 * PER_SECOND * TIMEOUT_SECONDS) as pool:

                def send(stop: threading.Event) -> None:
                    while not stop.wait(1 / PER_SECOND):
                        pool.submit(self.write)

                with in_background(send):
                    yield
        finally:
            self._measure(began)

    def _measure(self, began: float) -> None:
        times = [began, *sorted(at for at in self.acknowledged.values() if at > began), time.time()]
        gaps = [(after - before, before) for before, after in itertools.pairwise(times)]
        self.gap = max(gaps)[0]
        long = [f"{gap:.1f} s from {time.strftime('%X', time.localtime(at))}" for gap, at in gaps if gap > 2]
        print(f"{len(times) - 2} rows acknowledged; longest gap {self.gap:.1f} s; gaps over 2 s: {long}")

    def _request(self, method: str, body: str | None = None) -> tuple[int, bytes]:
        with closing(self.connect()) as connection:
            connection.request(method, "/notes", body, {"Host": HOST, "Content-Type": "application/json"})
            answer = connection.getresponse()
            return answer.status, answer.read()
