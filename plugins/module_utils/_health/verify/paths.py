# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one test of whether pods can use the cluster: names, Services, other pods and the API. Changes nothing.

Each path is tested from the node and, if the node has a pod, from that pod's network namespace.
"""

from __future__ import annotations

import ctypes
import ipaddress
import os
import re
import socket
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from concurrent.futures.thread import BrokenThreadPool
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple, TypedDict
from urllib.parse import urlsplit

from ..._core import clock, files, http
from ..._core.errors import KubeopsError
from ..._core.ip import bracket
from . import dns

# The name and the port of the test pods that answer.
SERVER, PORT = "echo", 8080
THREADS = 32
SECONDS = 2.0
PAUSE_SECONDS = 0.5
# After the API was down, kube-proxy and CoreDNS see new Services only when they have reconnected. Their back-off is up
# to 60 seconds: NewReflectorWithOptions in client-go's tools/cache/reflector.go.
SETTLE_SECONDS = 90
# The source of a probe that is not sent from a pod.
NODE = "node"
DNS_SERVICE, DNS_POD, LARGE, API_SERVICE, ENDPOINT = (
    "dns_service",
    "dns_pod",
    "large_packets",
    "api_service",
    "endpoint",
)
TEST_POD, NEW_SERVICE, NAME, API_SERVER = "test_pod", "new_service", "name", "api_server"
# A query from a pod that a policy seems to cut off from DNS.
RESTRICTED = "restricted"
# CoreDNS's health endpoint, as kubeadm configures it.
HEALTH_PORT = 8080
# More than a jumbo frame, and less than the limit of web servers for headers.
MAX_REQUEST = 20000
NETWORK_NAMESPACE = 0x40000000  # CLONE_NEWNET, setns(2)

POD: dict[str, Any] = {name: {"type": "str", "required": True} for name in ("name", "node", "address")}
_PODS: dict[str, Any] = {"type": "list", "elements": "dict", "default": [], "options": POD}
OPTIONS: dict[str, Any] = {
    "dns_address": {"type": "str", "default": ""},
    "dns_name": {"type": "str", "default": "kubernetes.default.svc.cluster.local"},
    "dns_pods": _PODS,
    "dns_only_for_pods": {"type": "bool", "default": False},
    "api_address": {"type": "str", "default": ""},
    "api_servers": {"type": "list", "elements": "str", "default": []},
    "endpoint": {"type": "str", "default": ""},
    "pod": {"type": "dict", "options": POD},
    "test_pods": _PODS,
    "restricted_pods": _PODS,
    "services": {"type": "list", "elements": "str", "default": []},
    "service_name": {"type": "str", "default": ""},
    "patience": {"type": "int", "default": 5},
}


class _Probed(TypedDict):
    kind: str
    target: str
    source: str
    seen: str
    milliseconds: float


class Probe(_Probed, total=False):
    """One tested path. seen: its error, or empty. node: the target's. routed: whether this node has a route to it."""

    node: str
    routed: bool


class Attempt(NamedTuple):
    """ask: takes a timeout and returns the error. pod: the target, if it is one."""

    kind: str
    target: str
    ask: Callable[[float], str]
    pod: Mapping[str, str] | None = None


def look(given: Mapping[str, Any]) -> list[Probe]:
    """Test every path of these OPTIONS. A failure counts only if it lasts."""
    options = {**{name: option.get("default") for name, option in OPTIONS.items()}, **given}
    attempts, pod = list(_attempts(options)), options["pod"]
    process = owner(pod["address"]) if pod else None
    closed = (DNS_SERVICE, DNS_POD) if options["dns_only_for_pods"] and process is not None else ()
    tried = partial(_tried, clock.monotonic() + options["patience"])
    with ThreadPoolExecutor(THREADS) as beside:
        restricted = beside.map(_from_restricted, options["restricted_pods"])
        from_node = beside.submit(tried, [attempt for attempt in attempts if attempt.kind not in closed], NODE, None)
        from_pod: list[Probe] = []
        if process is not None:
            own = [
                *(attempt for attempt in attempts if attempt.kind != ENDPOINT),
                *_by_name(process, options["service_name"]),
            ]
            with suppress(BrokenThreadPool):  # the pod ended meanwhile
                from_pod = tried(own, f"pod {pod['name']}", partial(enter, process))
    return [*from_node.result(), *from_pod, *(probe for probes in restricted for probe in probes)]


def _from_restricted(pod: Mapping[str, str]) -> list[Probe]:
    """Ask the pod's own nameserver, which need not be the DNS Service. Any answer will do."""
    with suppress(BrokenThreadPool):  # the pod ended meanwhile
        if (process := owner(pod["address"])) is not None:
            own = [
                attempt._replace(kind=RESTRICTED, ask=partial(_is_silent, attempt.ask))
                for attempt in _by_name(process, "kubernetes")
            ]
            return _tried(clock.monotonic() + 2 * SECONDS, own, f"pod {pod['name']}", partial(enter, process))
    return []


def _is_silent(ask: Callable[[float], str], seconds: float) -> str:
    seen = ask(seconds)
    return "" if seen.startswith(("no record", "code ", *dns.CODES.values())) else seen


def _tried(
    deadline: float, attempts: list[Attempt], source: str, initializer: Callable[[], None] | None
) -> list[Probe]:
    known = routes(Path("/proc/net")) if source == NODE else None
    with ThreadPoolExecutor(THREADS, initializer=initializer) as pool:
        found = list(pool.map(lambda attempt: _try(attempt, source, deadline), attempts))
    for attempt, probe in zip(attempts, found):
        if attempt.pod:
            probe["node"] = attempt.pod["node"]
        if attempt.pod and known is not None and attempt.kind != LARGE:
            probe["routed"] = any(ipaddress.ip_address(attempt.pod["address"]) in network for network in known)
    return found


def _try(attempt: Attempt, source: str, deadline: float) -> Probe:
    """A busy target gets more time in the second attempt, and kube-proxy needs a moment for a new Service."""
    started = clock.monotonic()
    seen = attempt.ask(SECONDS)
    while seen and clock.monotonic() < deadline:
        time.sleep(PAUSE_SECONDS)
        started = clock.monotonic()
        seen = attempt.ask(2 * SECONDS)
    took = round((clock.monotonic() - started) * 1000, 1)
    return {"kind": attempt.kind, "target": attempt.target, "source": source, "seen": seen, "milliseconds": took}


def _attempts(options: Mapping[str, Any]) -> Iterator[Attempt]:
    name = options["dns_name"]
    for pod in options["test_pods"]:
        url = f"http://{bracket(pod['address'])}:{PORT}/hostname"
        yield Attempt(TEST_POD, _label(pod), partial(says, url, pod["name"]), pod)
        yield Attempt(LARGE, _label(pod), partial(_large, url), pod)
    for service in options["services"]:
        yield Attempt(NEW_SERVICE, service, partial(says, f"http://{service}/hostname", SERVER))
    if address := options["dns_address"]:
        yield Attempt(DNS_SERVICE, address, partial(_resolves, address, name))
    for pod in options["dns_pods"]:
        yield Attempt(DNS_POD, _label(pod), partial(_resolves, pod["address"], name), pod)
        if not options["test_pods"]:
            url = f"http://{bracket(pod['address'])}:{HEALTH_PORT}/health"
            yield Attempt(LARGE, _label(pod), partial(_large, url), pod)
    if address := options["api_address"]:
        yield Attempt(API_SERVICE, address, partial(_answers, f"https://{bracket(address)}/readyz"))
    for server in options["api_servers"]:
        yield Attempt(API_SERVER, server, partial(_answers, f"https://{server}/version"))
    if options["endpoint"]:
        yield Attempt(ENDPOINT, options["endpoint"], partial(_answers, f"https://{options['endpoint']}/readyz"))


def _label(pod: Mapping[str, str]) -> str:
    return f"{pod['name']} on {pod['node']}"


def _by_name(process: int, service: str) -> Iterator[Attempt]:
    """Resolve a Service of the pod's namespace as its programs would: with the resolv.conf that the kubelet gave it."""
    with suppress(OSError):  # the pod ended meanwhile
        text = Path(f"/proc/{process}/root/etc/resolv.conf").read_text(errors="replace") if service else ""
        first = {words[0]: words[1] for words in map(str.split, reversed(text.splitlines())) if len(words) > 1}
        if server := first.get("nameserver"):
            name = f"{service}.{first.get('search', '')}".rstrip(".")
            yield Attempt(NAME, f"{name} at {server}", partial(_resolves, server, name))


def _resolves(server: str, name: str, seconds: float) -> str:
    return dns.ask(server, name, seconds, 1)


def says(url: str, name: str, seconds: float) -> str:
    """Empty if a test pod responds whose name begins like this."""
    try:
        answer = http.request(url, timeout=seconds)
    except KubeopsError as error:
        return error.seen
    return "" if answer.text.startswith(name) else f"HTTP {answer.status}: {answer.text[:200]}"


def _answers(url: str, seconds: float) -> str:
    """Empty for any response of a healthy server, including one that denies anonymous requests."""
    try:
        answer = http.request(url, timeout=seconds, insecure=True)
    except KubeopsError as error:
        return error.seen
    return f"HTTP {answer.status}: {answer.text[:200]}" if answer.status >= 500 else ""


def _large(url: str, seconds: float) -> str:
    """Empty if large packets arrive. Also empty if small ones do not, because another test reports that."""
    return "" if _answers(url, seconds) else _full_segment(url, seconds)


def _full_segment(url: str, seconds: float) -> str:
    """Send a request of exactly one TCP segment. A longer one may pass virtual links uncut, whatever their MTU.

    is_skb_forwardable in the kernel's include/linux/netdevice.h exempts packets that await segmentation.
    """
    parts = urlsplit(url)
    try:
        with socket.create_connection((parts.hostname, parts.port or 80), seconds) as connection:
            size = min(connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG), MAX_REQUEST)
            head = f"GET {parts.path} HTTP/1.0\r\nX-Padding: ".encode()
            connection.sendall(head + b"x" * (size - len(head) - 4) + b"\r\n\r\n")
            connection.recv(1)
    except OSError as error:
        return f"{type(error).__name__}: {error}"
    return ""


def owner(address: str) -> int | None:
    """A process in the network namespace of the pod with this IP; None if there is none on this node."""
    seen: set[str] = set()
    for process in sorted(Path("/proc").glob("[0-9]*")):
        try:
            network = str((process / "ns" / "net").readlink())
            if network not in seen and address in addresses(process / "net"):
                # Kata leaves the address there, but hands all packets to its virtual machine, through tapN_kata.
                return None if "_kata:" in (process / "net" / "dev").read_text() else int(process.name)
        except OSError:
            continue  # it ended meanwhile
        seen.add(network)
    return None


def addresses(directory: Path) -> set[str]:
    """The interface addresses of a network namespace, from /proc/PID/net."""
    local = re.findall(r"\|-- (\S+)\n\s+/32 host LOCAL", (directory / "fib_trie").read_text())
    six = directory / "if_inet6"
    listed = [line.split()[0] for line in six.read_text().splitlines()] if six.exists() else []
    return {*local, *(_address6(digits) for digits in listed)}


def routes(directory: Path) -> list[ipaddress.IPv4Network | ipaddress.IPv6Network]:
    """The destinations of the routes in /proc/net, without default routes. IPv4 addresses are in host byte order."""
    four, six = ((files.read_text(str(directory / name)) or "").splitlines() for name in ("route", "ipv6_route"))
    found = [
        "/".join(socket.inet_ntoa(int(row[column], 16).to_bytes(4, sys.byteorder)) for column in (1, 7))
        for row in map(str.split, four[1:])
    ]
    found += [f"{_address6(row[0])}/{int(row[1], 16)}" for row in map(str.split, six)]
    return [
        network for network in (ipaddress.ip_network(subnet, strict=False) for subnet in found) if network.prefixlen
    ]


def _address6(digits: str) -> str:
    return str(ipaddress.IPv6Address(int(digits, 16)))


def enter(process: int) -> None:
    """Move only this thread into the network namespace of a process."""
    descriptor = os.open(f"/proc/{process}/ns/net", os.O_RDONLY | os.O_CLOEXEC)
    try:
        if ctypes.CDLL(None, use_errno=True).setns(descriptor, NETWORK_NAMESPACE):
            raise OSError(ctypes.get_errno(), "setns")
    finally:
        os.close(descriptor)
