# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The network settings of a node that affect the cluster. Read-only."""

from __future__ import annotations

import json
import re
import socket
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, cast

from ..._core import files
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._host.runtime import cri
from ..._kubeadm import kubelet_settings
from ..._network.reachability import probe_reachability
from . import leaked_addresses, rulesets
from .model import NodeNetwork, Peer

# Where local stub resolvers list the servers that they ask: systemd-resolved(8) and NetworkManager.conf(5).
UPSTREAMS = ("/run/systemd/resolve/resolv.conf", "/run/NetworkManager/no-stub-resolv.conf")
MAX_RULES = 30
CONNECT_SECONDS = 1.5
LOOPBACK = "127.0.0.1"
# Their ports on the loopback interface serve health checks, the API server, or kubectl exec. Linux shortens the names.
PROCESSES = re.compile(r'"(kubelet|kube-(?:apiserver|controller|scheduler)|etcd|haproxy|containerd|crio|cri-dockerd)"')
# A component whose health port is blocked is killed, so it may not be listening.
HEALTH_PORTS = {"etcd": 2381, "kube-controller-manager": 10257, "kube-scheduler": 10259}
_BUILT_IN_CHAIN = re.compile(r"(:|-A )(INPUT|FORWARD|OUTPUT) ")


def collect(runner: Runner, peers: Sequence[Mapping[str, Any]] = ()) -> NodeNetwork:
    """CNI configuration files, interfaces, nameservers, ports and firewall rules.

    Routes and connections to the node's own ports are only needed, and only returned, if a rule can block traffic.
    """
    tables, listeners = rulesets.collect(runner), list(_listeners(runner))
    links = _ip(runner, "address")
    interfaces, ends = _interfaces(links), dict(_ends(peers))
    outward = [source for source, target in reversed(ends.values()) if source != target]
    address = next(iter(outward or [ip for ip, name in interfaces.items() if name != "lo"]), LOOPBACK)
    return {
        "configurations": [path.name for path in leaked_addresses.configurations()],
        "network_name": leaked_addresses.network_name(),
        "mtus": {link["ifname"]: link["mtu"] for link in links},
        "filters": list(_filters(tables))[:MAX_RULES],
        "lost_resolver": _lost(Path(resolv_conf())),
        "nameservers": nameservers(files.read_text(resolv_conf()) or ""),
        "upstreams": [server for path in UPSTREAMS for server in nameservers(files.read_text(path) or "")],
        "leaked_addresses": _leaked(),
        "address": address,
        "interfaces": interfaces,
        "ends": ends,
        "listening": sorted({port for __, __, port in listeners}),
        "rulesets": tables,
        "routes": _routes(runner) if tables else {},
        "own_ports": _own_ports(listeners, address) if tables else [],
    }


def _lost(path: Path) -> dict[str, str]:
    """An empty resolvConf turns the file off."""
    return {"path": str(path), "target": str(path.resolve())} if path.is_absolute() and not path.exists() else {}


def resolv_conf() -> str:
    """The resolv.conf of pods with dnsPolicy Default, such as CoreDNS."""
    found = re.search(r"^resolvConf:[ \t]*[\"']?(\S+?)[\"']?$", kubelet_settings.config(), re.MULTILINE)
    return found[1] if found else "/etc/resolv.conf"


def nameservers(text: str) -> list[str]:
    """The nameservers in a resolv.conf."""
    return re.findall(r"^nameserver\s+(\S+)", text, re.MULTILINE)


def _filters(tables: Sequence[Mapping[str, Any]]) -> Iterator[str]:
    for table in tables:
        for line in filter(rulesets.BLOCKING.search, table["lines"]):
            if table["tool"] == rulesets.NFT:
                yield f"table {table['table']}: {line}"
            elif table["table"] == "filter" and _BUILT_IN_CHAIN.match(line):
                yield re.sub(r"^:(\w+ DROP).*", r"-P \1", line)


def _leaked() -> int:
    try:
        return len(leaked_addresses.find(cri.local(rulesets.TIMEOUT)))
    except KubeopsError:
        return 0  # a runtime that is down is reported by the facts


def _ip(runner: Runner, *words: str) -> list[dict[str, Any]]:
    return list(json.loads(rulesets.output(runner, "ip", "-json", *words) or "[]"))


def _interfaces(links: Iterable[Mapping[str, Any]]) -> dict[str, str]:
    """The interface of each address. kube-ipvs0 has those of all Services."""
    return {
        address["local"]: link["ifname"]
        for link in links
        for address in link.get("addr_info", ())
        if address.get("scope") != "link" and link["ifname"] != "kube-ipvs0"
    }


def _routes(runner: Runner) -> dict[str, str]:
    """The interface for each network."""
    return {
        route["dst"].replace("default", everything): route.get("dev", "")
        for option, everything in (("-4", "0.0.0.0/0"), ("-6", "::/0"))
        for route in reversed(_ip(runner, option, "route"))
    }


def _ends(peers: Sequence[Mapping[str, Any]]) -> Iterator[tuple[str, list[str]]]:
    """The source and destination address of a connection to each peer. Connecting a UDP socket sends nothing."""
    for peer in peers:
        with suppress(OSError):  # the probe of this peer reports the error
            family, kind, *__, target = socket.getaddrinfo(peer["address"], 1, type=socket.SOCK_DGRAM)[0]
            with socket.socket(family, kind) as client:
                client.connect(target)
                yield peer["host"], [client.getsockname()[0], str(target[0])]


def _listeners(runner: Runner) -> Iterator[tuple[str, str, int]]:
    """Process, address and TCP port of the cluster's components."""
    for line in rulesets.output(runner, "ss", "-Hltnp").splitlines():
        if process := PROCESSES.search(line):
            address, __, port = line.split()[3].rpartition(":")
            yield process[1], address.strip("[]"), int(port)


def _own_ports(listeners: Sequence[tuple[str, str, int]], own: str) -> list[Peer]:
    """Connections that the node makes to itself, with the component as host."""
    wanted = {(LOOPBACK, port): name for name, port in HEALTH_PORTS.items()}
    for name, address, port in listeners:
        everywhere = address in ("*", "0.0.0.0", "::")
        if name == "kube-apiserver":
            wanted[own if everywhere else address, port] = name
        if everywhere and name in ("kube-apiserver", "haproxy"):
            wanted[LOOPBACK, port] = name
        elif address in (LOOPBACK, "::1"):
            wanted.setdefault((address, port), name)
    peers = [{"host": name, "address": address, "ports": [{"port": port}]} for (address, port), name in wanted.items()]
    return cast("list[Peer]", probe_reachability(peers, [], [], CONNECT_SECONDS)["peers"])
