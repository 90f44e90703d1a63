# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the network paths to DNS, other pods, Services and the API endpoint. Changes nothing.

Each path is tested from the node and, if the node has a pod, from that pod's network namespace.
"""

from __future__ import annotations

import ctypes
import ipaddress
import os
import re
import socket
import sys
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from concurrent.futures.thread import BrokenThreadPool
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

from ..._core import clock, files, http
from ..._core.errors import KubeopsError
from ..._core.ip import bracket
from . import dns

THREADS = 16
SECONDS = 2.0
DNS_SERVICE, DNS_POD, LARGE, API_SERVICE, ENDPOINT = (
    "dns_service",
    "dns_pod",
    "large_packets",
    "api_service",
    "endpoint",
)
# CoreDNS's health endpoint, as kubeadm configures it.
HEALTH_PORT = 8080
# Larger than two packets on any network, so that MTU problems show up.
PADDING = "x" * 20000
NETWORK_NAMESPACE = 0x40000000  # CLONE_NEWNET, setns(2)

Attempt = tuple[str, str, Callable[[], str]]


def look(options: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Every path with its kind, target, source, milliseconds and error, which is empty if the path works."""
    attempts, pod = list(_attempts(options)), options["pod"]
    found = _tried(attempts, "node", None)
    known = routes(Path("/proc/net"))
    for target, path in zip(options["dns_pods"], (path for path in found if path["kind"] == DNS_POD)):
        path["routed"] = any(ipaddress.ip_address(target["address"]) in network for network in known)
    process = owner(pod["address"]) if pod else None
    if process is not None:
        others = [attempt for attempt in attempts if attempt[0] != ENDPOINT]
        with suppress(BrokenThreadPool):  # the pod ended meanwhile
            found += _tried(others, f"pod {pod['name']}", partial(enter, process))
    return found


def _tried(attempts: list[Attempt], source: str, initializer: Callable[[], None] | None) -> list[dict[str, Any]]:
    with ThreadPoolExecutor(THREADS, initializer=initializer) as pool:
        return list(pool.map(lambda attempt: _try(attempt, source), attempts))


def _try(attempt: Attempt, source: str) -> dict[str, Any]:
    kind, target, ask = attempt
    started = clock.monotonic()
    seen = ask()
    took = round((clock.monotonic() - started) * 1000, 1)
    return {"kind": kind, "target": target, "source": source, "seen": seen, "milliseconds": took}


def _attempts(options: Mapping[str, Any]) -> Iterator[Attempt]:
    name = options["dns_name"]
    if options["dns_address"]:
        address = options["dns_address"]
        yield DNS_SERVICE, address, partial(dns.ask, address, name, SECONDS, 2)
    for pod in options["dns_pods"]:
        target = f"{pod['name']} on {pod['node']}"
        yield DNS_POD, target, partial(dns.ask, pod["address"], name, SECONDS, 2)
        yield LARGE, target, partial(_large, pod["address"])
    if options["api_address"]:
        yield (
            API_SERVICE,
            options["api_address"],
            partial(_answers, f"https://{bracket(options['api_address'])}/readyz"),
        )
    if options["endpoint"]:
        yield ENDPOINT, options["endpoint"], partial(_answers, f"https://{options['endpoint']}/readyz")


def _answers(url: str, headers: Mapping[str, str] | None = None) -> str:
    """Empty for any response of a healthy server, including one that denies anonymous requests."""
    try:
        answer = http.request(url, timeout=SECONDS, insecure=True, headers=headers)
    except KubeopsError as error:
        return error.seen
    return f"HTTP {answer.status}: {answer.text[:200]}" if answer.status >= 500 else ""


def _large(address: str) -> str:
    """Empty if large packets arrive. Also empty if small ones do not, because another test reports that."""
    url = f"http://{bracket(address)}:{HEALTH_PORT}/health"
    return "" if _answers(url) else _answers(url, {"X-Padding": PADDING})


def owner(address: str) -> int | None:
    """A process in the network namespace of the pod with this IP; None if there is none on this node."""
    seen: set[str] = set()
    for process in sorted(Path("/proc").glob("[0-9]*")):
        try:
            network = str((process / "ns" / "net").readlink())
            if network not in seen and address in addresses(process / "net"):
                return int(process.name)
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
    return [network for network in (ipaddress.ip_network(one, strict=False) for one in found) if network.prefixlen]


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
