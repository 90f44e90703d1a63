# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API probe: sends requests to the API at a constant rate, and counts the failures.

It runs on a node as a standalone program, so it uses only the standard library. It opens a connection for every request
and alternates reads and writes. It never waits for a response before it sends the next request, so the number of
failures is proportional to the length of an outage.

It also measures the other targets that its statistics file names: the Service kubernetes, and URLs of applications.
"""

from __future__ import annotations

import argparse
import http.client
import json
import signal
import ssl
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass, field, replace
from datetime import datetime, timezone
from functools import lru_cache, partial
from pathlib import Path
from urllib.parse import urlsplit

LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
NAME = "kubeops-api-probe"
BODY = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": NAME}, "spec": {}}
READ, WRITE = "read", "write"
SHOWN_FAILURES = 20
LEASE_SECONDS = 30.0
CONFLICT = 409
TIMEOUT = 5.0
# Requests a second.
SERVICE_RATE, URL_RATE = 5.0, 1.0
# After a reboot, kube-proxy has to start before the node reaches any Service.
SERVICE_SECONDS = 120.0
_COUNTING = threading.Lock()


@dataclass
class Account:
    """Request statistics; times are wall-clock seconds.

    longest_outage: from the last success before a failure to the first success after it. failures: the first failures,
    with time and reason.
    """

    started: str
    requests: int = 0
    failed: int = 0
    slowest: float = 0.0
    longest_outage: float = 0.0
    failures: list[dict[str, str]] = field(default_factory=list)
    _answered: float = field(default_factory=time.monotonic, repr=False)
    _failing: bool = False

    def enter(self, kind: str, seconds: float, failure: str) -> None:
        """Count one request; an empty failure means success."""
        now = time.monotonic()
        self.requests += 1
        self.slowest = max(self.slowest, round(seconds, 3))
        if self._failing or failure:
            self.longest_outage = max(self.longest_outage, round(now - self._answered, 3))
        self._failing = bool(failure)
        if not failure:
            self._answered = now
            return
        self.failed += 1
        if len(self.failures) < SHOWN_FAILURES:
            self.failures.append({"at": timestamp(), "request": kind, "reason": failure})

    def as_dict(self) -> dict[str, object]:
        """Plain data, without the private fields."""
        return {name: value for name, value in asdict(self).items() if not name.startswith("_")}


@dataclass
class Target(Account):
    """The statistics of the Service (host:port) or of a URL.

    unmeasured: why its requests are not counted. failing: whether its latest request failed.
    """

    address: str = ""
    unmeasured: str = ""
    failing: bool = False

    def enter(self, kind: str, seconds: float, failure: str) -> None:
        """Count one request; an empty failure means success."""
        super().enter(kind, seconds, failure)
        self.failing = bool(failure)


@dataclass
class Accounts(Account):
    """The statistics of the control plane endpoint, with those of the other targets."""

    service: Target | None = None
    urls: list[Target] = field(default_factory=list)

    def as_dict(self) -> dict[str, object]:
        """Plain data, without the private fields."""
        service = self.service.as_dict() if self.service else {}
        return {**super().as_dict(), "service": service, "urls": [url.as_dict() for url in self.urls]}


def continued(path: str) -> Accounts:
    """Load the existing statistics, for example after a reboot, or start new ones."""
    try:
        stored = json.loads(Path(path).read_text(encoding="utf-8"))
    except FileNotFoundError:
        return Accounts(timestamp())
    stored["service"] = Target(**stored["service"]) if stored.get("service") else None
    stored["urls"] = [Target(**url) for url in stored.get("urls", ())]
    return Accounts(**stored)


@dataclass(frozen=True)
class Client:
    """A client for one API endpoint (host:port), with a client certificate. timeout: seconds for a whole request.

    A later response counts as a failure. A hanging request can take several timeouts, one for each socket operation.
    """

    server: str
    ca: str
    identity: str
    timeout: float

    def send(self, kind: str) -> str:
        """Send one request; return why it failed, or an empty string."""
        began = time.monotonic()
        try:
            status = self._status(kind)
        except (OSError, http.client.HTTPException) as error:
            return f"{type(error).__name__}: {error}"
        return verdict(status, time.monotonic() - began, self.timeout)

    def make_lease(self, patience: float) -> None:
        """Create the Lease that the probe writes to, unless it exists. Raises OSError after patience seconds."""
        deadline = time.monotonic() + patience
        while problem := self._lease():
            if time.monotonic() > deadline:
                raise OSError(f"cannot create the Lease {NAME}: {problem}")
            time.sleep(1.0)

    def _lease(self) -> str:
        """Return why the Lease could not be created, or an empty string."""
        try:
            status = self._request("POST", LEASES, json.dumps(BODY), "application/json")
        except (OSError, http.client.HTTPException) as error:
            return f"{type(error).__name__}: {error}"
        return "" if status < 400 or status == CONFLICT else f"HTTP {status}"

    def _status(self, kind: str) -> int:
        if kind == READ:
            return self._request("GET", f"{LEASES}/{NAME}")
        body = json.dumps({"spec": {"renewTime": timestamp()}})
        return self._request("PATCH", f"{LEASES}/{NAME}", body, "application/merge-patch+json")

    def _request(self, method: str, path: str, body: str | None = None, kind: str = "") -> int:
        changed = tuple(Path(path).stat().st_ctime_ns for path in (self.ca, self.identity))
        context = _context(self.ca, self.identity, changed)
        connection = http.client.HTTPSConnection(self.server, timeout=self.timeout, context=context)
        try:
            connection.request(method, path, body=body, headers={"Content-Type": kind} if kind else {})
            answer = connection.getresponse()
            answer.read()
            return answer.status
        finally:
            connection.close()


@lru_cache(maxsize=1)
def _context(ca: str, identity: str, _changed: tuple[int, ...]) -> ssl.SSLContext:
    """Loaded again when a file changes, as in a CA rotation."""
    context = ssl.create_default_context(cafile=ca)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # as in _core/http.py
    context.load_cert_chain(identity)
    return context


def fetch(url: str) -> str:
    """Request an application's URL; return why that failed, or an empty string.

    A redirect fails, because an ingress controller sends it even while the application is down.
    """
    began = time.monotonic()
    try:
        status = _url_status(url)
    except (OSError, ValueError, http.client.HTTPException) as error:
        return f"{type(error).__name__}: {error}"
    if 300 <= status < 400:
        return f"HTTP {status}, a redirect, which is not followed"
    return verdict(status, time.monotonic() - began, TIMEOUT)


def _url_status(url: str) -> int:
    parts = urlsplit(url)
    connection = (
        http.client.HTTPSConnection(parts.netloc, timeout=TIMEOUT, context=_system_trust())
        if parts.scheme == "https"
        else http.client.HTTPConnection(parts.netloc, timeout=TIMEOUT)
    )
    try:
        query = f"?{parts.query}" if parts.query else ""
        connection.request("GET", f"{parts.path or '/'}{query}", headers={"User-Agent": NAME})
        with connection.getresponse() as answer:
            return answer.status
    finally:
        connection.close()


@lru_cache(maxsize=1)
def _system_trust() -> ssl.SSLContext:
    context = ssl.create_default_context()
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


def verdict(status: int, seconds: float, timeout: float) -> str:
    """Return why a response counts as a failure, or an empty string."""
    if seconds > timeout:
        return f"answered after {seconds:.1f} s"
    return "" if status < 400 else f"HTTP {status}"


def timestamp() -> str:
    """The current time in UTC, in the API's format."""
    return datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def run(
    send: Callable[[str], str], account: Account, rate: float, path: str, stop: threading.Event, *, writes: bool = True
) -> None:
    """Send requests at this rate until stop is set, and write the statistics to path, if any, every second.

    While a write is pending, reads take the place of the next ones. Concurrent writes to one object conflict, and the
    API server repeats them (GuaranteedUpdate in k8s.io/apiserver/pkg/storage/etcd3), so a slow API would get slower.
    """
    writing, start, number = threading.Lock(), time.monotonic(), 0

    def timed_request(wanted: str) -> None:
        kind = WRITE if wanted == WRITE and writing.acquire(blocking=False) else READ
        began = time.monotonic()
        try:
            failure = send(kind)
        finally:
            if kind == WRITE:
                writing.release()
        with _COUNTING:
            account.enter(kind, time.monotonic() - began, failure)

    with ThreadPoolExecutor(max_workers=int(rate * 10)) as pool:
        while not stop.wait(max(0.0, start + number / rate - time.monotonic())):
            pool.submit(timed_request, WRITE if writes and number % 2 else READ)
            number += 1
            if path and number % int(rate) == 0:
                write(path, account)
    if path:
        write(path, account)


def watch_service(send: Callable[[str], str], service: Target, stop: threading.Event) -> None:
    """Count from the first response: without kube-proxy, a node may be unable to reach a Service that pods do reach.

    It only reads, which also needs etcd's quorum. Its writes would conflict with those through the endpoint.
    """
    deadline = time.monotonic() + SERVICE_SECONDS
    while failure := send(READ):
        service.unmeasured = f"the test client's node cannot reach {service.address} ({failure})"
        if time.monotonic() > deadline or stop.wait(1.0):
            return
    with _COUNTING:
        service.unmeasured = ""
        service.enter(READ, 0.0, "")
    run(send, service, SERVICE_RATE, "", stop, writes=False)


def watch_url(url: Target, stop: threading.Event, unrouted: Callable[[], object] = bool) -> None:
    """Count the responses of an application. unrouted: whether this node still lacks the rules for cluster IPs."""
    deadline = time.monotonic() + SERVICE_SECONDS
    while unrouted() and time.monotonic() < deadline:
        if stop.wait(1.0):
            return
    run(lambda _kind: fetch(url.address), url, URL_RATE, "", stop, writes=False)


def measure(client: Client, rate: float, path: str, stop: threading.Event) -> None:
    """Measure all targets until stop is set. Each has its own threads, so one that hangs delays no other."""
    accounts = continued(path)
    service = accounts.service or Target("")
    send = replace(client, server=service.address).send
    # After a reboot of this node, kube-proxy has to start first.
    resumed = bool(service.requests)
    watches = [partial(watch_url, url, unrouted=lambda: resumed and send(READ)) for url in accounts.urls]
    if service.address:
        watches.append(partial(watch_service, send, service))
    threads = [threading.Thread(target=watch, args=(stop,)) for watch in watches]
    for thread in threads:
        thread.start()
    try:
        run(client.send, accounts, rate, path, stop)
    finally:
        stop.set()
    for thread in threads:
        thread.join()
    write(path, accounts)


def write(path: str, account: Account) -> None:
    """Replace the statistics file atomically."""
    new = Path(f"{path}.new")
    with _COUNTING:
        text = json.dumps(account.as_dict())
    new.write_text(text, encoding="utf-8")
    new.replace(path)


def main() -> None:
    """Parse arguments and run until stopped."""
    parser = argparse.ArgumentParser()
    for name in ("server", "ca", "identity", "account"):
        parser.add_argument(f"--{name}", required=True)
    parser.add_argument("--rate", type=float, default=10.0)
    parser.add_argument("--timeout", type=float, default=TIMEOUT)
    options = parser.parse_args()
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    client = Client(options.server, options.ca, options.identity, options.timeout)
    client.make_lease(LEASE_SECONDS)
    measure(client, options.rate, options.account, stop)


if __name__ == "__main__":
    main()
