# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads an object through the API's endpoint during a renewal, and measures how long clients wait."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._kube import api, kubeconfig

INTERVAL = 0.1
TIMEOUT = 5.0
# A GET without a resourceVersion is a quorum read from etcd, and bypasses the cache:
# https://kubernetes.io/docs/reference/using-api/api-concepts/#resource-versions
READ = "/api/v1/namespaces/default"


@dataclass
class Watch:
    """Sends ten requests a second, each on a new connection. ask sends one and returns why it failed.

    A request fails if it is refused or reset, gets a status other than 200, meets a certificate that the cluster CA did
    not sign, or gets no response within five seconds. longest_outage is the longest time between two responses, in
    seconds, whether requests failed in between or one was slow.
    """

    ask: Callable[[], str]
    requests: int = 0
    failed: int = 0
    longest_outage: float = 0.0
    last_failure: str = ""

    def as_dict(self) -> dict[str, float]:
        """Plain data for results."""
        return {"requests": self.requests, "failed": self.failed, "longest_outage": round(self.longest_outage, 2)}

    def loop(self, stop: threading.Event) -> None:
        """Send requests until stopped."""
        answered = clock.monotonic()
        while not stop.wait(INTERVAL):
            failure = self.ask()
            now = clock.monotonic()
            self.requests += 1
            self.longest_outage = max(self.longest_outage, now - answered)
            if failure:
                self.failed, self.last_failure = self.failed + 1, failure
            else:
                answered = now


@dataclass(frozen=True)
class Reader:
    """Reads one object at this URL, with a certificate and its key in one file."""

    url: str
    identity: str
    ca: str = paths.CA_CERT

    def ask(self) -> str:
        """Why the request failed; empty if it succeeded."""
        try:
            answer = api.ApiClient(self.url, self.ca, self.identity, TIMEOUT, retries=False).request(READ)
        except KubeopsError as error:
            return error.seen
        return "" if answer.status == 200 else f"HTTP {answer.status}"


@contextmanager
def watching() -> Iterator[Watch]:
    """Monitor the API through the endpoint in admin.conf, with its current client certificate.

    That certificate stays valid after a renewal. If it is expired or missing, every request fails, which a renewal
    without api_required ignores.
    """
    text = files.read_text(paths.ADMIN_CONF) or ""
    connected = api.authenticated(kubeconfig.server(text), kubeconfig.identity(text, paths.ADMIN_CONF).pem)
    with connected as client:
        watch = Watch(Reader(client.url, client.identity_file).ask)
        with clock.meanwhile(watch.loop, None):
            yield watch
