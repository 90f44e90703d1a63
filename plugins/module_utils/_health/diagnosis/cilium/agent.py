# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks the node's Cilium agent for its status: /healthz in Cilium's api/v1/openapi.yaml. Read-only."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from ipaddress import ip_address, ip_network
from pathlib import Path
from typing import Any, cast
from urllib.parse import quote

from ...._core import http
from ...._core.errors import KubeopsError
from ...._host.runtime import cri
from ...._kubeadm import logs
from ...._network.reachability import probe_reachability
from .. import leaked_addresses
from ..model import Peer
from .model import CONTAINER, HOST_VARIABLE, NAMESPACE, PORT_VARIABLE, Agent, Pool

SOCKET = "/var/run/cilium/cilium.sock"
SECONDS = 2.0
# The first of these reads the configuration from the API, before the second starts.
CONTAINERS = ("config", CONTAINER)
# Dump in Cilium's pkg/ipam/hostscope.go. The other modes of IPAM get more addresses on demand.
_POOL = re.compile(r"(\d+)/(\d+) allocated from ([\da-f.:]+/\d+)")
_OWN = re.compile(r"(router|health|ingress)\b(?!/)|.*\(excluded\)")


def collect() -> Agent:
    """Empty on a node without Cilium. The kubelet creates the socket's directory before any container starts."""
    if not Path(SOCKET).parent.is_dir():
        return {}
    try:
        found = summary(_get("healthz"), leaked_addresses.in_use)
    except KubeopsError as error:
        found = {"problem": f"no status at {SOCKET}: {error.seen}"}
    with suppress(KubeopsError):  # a runtime that is down is reported by the facts
        if server := _server(cri.local(SECONDS)):
            found["server"] = server
    return found


def node_addresses() -> list[str]:
    """Where other nodes send the traffic of this node's pods. Empty if no agent responds."""
    try:
        known = _get("cluster/nodes")
    except KubeopsError:
        return []
    own = [node["primary-address"] for node in known.get("nodes-added") or () if node["name"] == known.get("self")]
    return [family["ip"] for families in own for family in families.values() if family.get("enabled")]


def _get(path: str) -> Any:
    return http.get_json(f"{http.SOCKET_SCHEME}://{quote(SOCKET, safe='')}/v1/{path}", timeout=SECONDS)


def summary(status: Mapping[str, Any], in_use: Callable[[], Collection[str]]) -> Agent:
    """What the rules need of a StatusResponse. in_use: returns the addresses of the node's processes."""
    overall = status.get("cilium") or {}
    problem = "" if overall.get("state") == "Ok" else " ".join(f"{overall.get('state')}: {overall.get('msg')}".split())
    return {
        "problem": logs.entry(0, problem)["text"],
        "full_pools": list(_full_pools(status.get("ipam") or {}, in_use)),
    }


def _full_pools(ipam: Mapping[str, Any], in_use: Callable[[], Collection[str]]) -> Iterator[Pool]:
    for used, size, cidr in _POOL.findall(ipam.get("status", "")):
        if int(used) >= int(size):
            of_pods = {address for address, owner in ipam.get("allocations", {}).items() if not _OWN.match(owner)}
            unused = of_pods.difference(in_use())
            leaked = sum(ip_address(address) in ip_network(cidr, strict=False) for address in unused)
            yield {"cidr": cidr, "size": int(size), "leaked": leaked}


def _server(runtime: cri.Client) -> Peer | None:
    """The agent logs nothing in its first minute without the API, so try its address from here."""
    own = [
        container
        for container in runtime.containers()
        if container.namespace == NAMESPACE and container.name in CONTAINERS and container.pod.startswith("cilium-")
    ]
    variables = dict(entry.partition("=")[::2] for entry in runtime.process(own[-1].id)[1]) if own else {}
    address, port = variables.get(HOST_VARIABLE), variables.get(PORT_VARIABLE, "")
    if "KUBECONFIG" in variables or not (address and port.isdigit()):
        return None
    peer = {"host": "the API server", "address": address, "ports": [{"port": port}]}
    return cast("Peer", probe_reachability([peer], [], [], SECONDS)["peers"][0])
