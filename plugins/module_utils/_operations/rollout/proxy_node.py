# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""On a node whose kube-proxy has a new mode: removes the rules of the other modes, and tests Services.

kube-proxy's own cleanup (platformCleanup in cmd/kube-proxy/app/server_linux.go) ignores errors, does nothing
between iptables and IPVS, and skips IPVS if modprobe fails in its container. Leftover rules would keep routing to
pods that no longer exist.
"""

from __future__ import annotations

import errno
import re
import socket
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures.thread import BrokenThreadPool
from dataclasses import dataclass

from ..._core import clock, http
from ..._core.errors import KubeopsError
from ..._core.plan import Step
from ..._core.runner import Runner
from ..._health.verify import local
from ..._health.verify import paths as pod_paths
from ..._host.firewall import netlink
from ..reset import act, firewall, plan, probe

IPVS_INTERFACE = "kube-ipvs0"
VIRTUAL_SERVERS = "flush"
IP_VS_SO_SET_FLUSH = 1157  # include/uapi/linux/ip_vs.h in the kernel
TABLES = ("ip kube-proxy", "ip6 kube-proxy")
# "table chain" of pkg/proxy/iptables and pkg/proxy/ipvs. The kubelet, CNI plugins and kube-router have other KUBE-
# chains, and may jump to KUBE-MARK-MASQ.
_BOTH = r"nat KUBE-(SERVICES|POSTROUTING)|filter KUBE-(FORWARD|PROXY-FIREWALL)"
_IPTABLES = (
    r"filter KUBE-(EXTERNAL-)?SERVICES|\w+ KUBE-(NODEPORTS|PROXY-CANARY)|nat KUBE-(SVC|SVL|SEP|EXT|FW|XLB)-[A-Z2-7]{16}"
)
_IPVS = r"\w+ KUBE-(NODE-PORT|LOAD-BALANCER|IPVS-FILTER|IPVS-OUT-FILTER|SOURCE-RANGES-FIREWALL)"
_ALL = f"{_BOTH}|{_IPTABLES}|{_IPVS}"
NO_MODE = "no"  # of a node without kube-proxy
UNUSED_CHAINS = {"iptables": _IPVS, "ipvs": _IPTABLES, "nftables": _ALL, NO_MODE: _ALL}
# Each connection goes to a random endpoint.
CONNECTIONS = 5


@dataclass(frozen=True)
class Expected:
    """metrics: kube-proxy's metrics address. services: ADDRESS:PORT. pod: the address of this node's test pod."""

    mode: str
    metrics: str
    services: Sequence[str]
    pod: str = ""


def leftovers(mode: str, saved: Mapping[str, str], tables: Sequence[str], interfaces: Sequence[str]) -> Iterator[Step]:
    """Steps that remove what only other modes use (pure)."""
    reason, unused = f"kube-proxy does not use it in {mode} mode", re.compile(UNUSED_CHAINS[mode])
    if mode != "ipvs" and IPVS_INTERFACE in interfaces:
        # All of them, like CleanupLeftovers in pkg/proxy/ipvs. First, because only the interface shows who made them.
        yield Step(VIRTUAL_SERVERS, "IPVS virtual servers", reason)
        yield Step(plan.INTERFACE, IPVS_INTERFACE, reason)
    for program, text in saved.items():
        for removal in firewall.of_chains(text, unused):
            yield Step(plan.RULES, f"{program} {removal.table}", reason, {"program": program, "removal": removal})
    if mode != "nftables":
        yield from (Step(plan.TABLE, table, reason) for table in tables if table in TABLES)


def verify(runner: Runner, expected: Expected, seconds: float, settle: float) -> None:
    """Raise KubeopsError unless Services work in the new mode alone. settle: seconds until a second test."""
    clock.until(lambda: _attempt(runner, expected), seconds)
    if settle:
        time.sleep(settle)
        clock.until(lambda: _attempt(runner, expected), seconds)


def _attempt(runner: Runner, expected: Expected) -> bool:
    _require_mode(expected)
    for step in leftovers(expected.mode, probe.saved_rules(runner), netlink.tables(), probe.interfaces(runner)):
        if step.action == VIRTUAL_SERVERS:
            _flush_virtual_servers()
        else:
            act.carry_out(runner, [step])
    _require_services(expected.services, None)
    process = pod_paths.owner(expected.pod) if expected.pod else None
    if process is not None:  # a sandbox with its own kernel has no process here
        _require_services(expected.services, process)
    return True


def _flush_virtual_servers() -> None:
    """Of both IP families. The node may have no ipvsadm."""
    try:
        with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW) as control:
            control.setsockopt(socket.IPPROTO_IP, IP_VS_SO_SET_FLUSH, b"")
    except OSError as error:
        if error.errno != errno.ENOPROTOOPT:  # without the module ip_vs, there are none
            raise KubeopsError("cannot delete the IPVS virtual servers", seen=str(error)) from error


def _require_mode(expected: Expected) -> None:
    url = f"http://{expected.metrics}/proxyMode"
    try:
        found = http.request(url, timeout=local.TIMEOUT).text.strip()
    except KubeopsError as error:
        raise KubeopsError("kube-proxy is not responding", seen=f"{url}: {error.seen}") from error
    if found != expected.mode:
        raise KubeopsError(f"kube-proxy does not run in {expected.mode} mode", seen=f"{url} returned {found[:80]}")


def _require_services(services: Sequence[str], process: int | None) -> None:
    try:
        errors = local.connection_errors([*services] * CONNECTIONS, process)
    except BrokenThreadPool as error:
        raise KubeopsError("the test pod exited during the test") from error
    if errors:
        raise KubeopsError(
            f"{'the node' if process is None else 'the test pod'} cannot connect to Services",
            seen="; ".join(f"{service}: {error}" for service, error in errors.items()),
        )
