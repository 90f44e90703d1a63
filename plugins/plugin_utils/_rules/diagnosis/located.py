# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the node and the layer where the test with pods fails, from the pattern of failed paths (pure)."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from ....module_utils._health.verify import paths
from .model import Evidence, quote_path

START, LOCAL, REMOTE, LARGE, SERVICE, DNS, API = "start", "local", "remote", "large", "service", "dns", "api"
# A path fails for the lowest layer that is broken at one of its ends.
ORDER = (START, LOCAL, REMOTE, LARGE, API, DNS, SERVICE)
# The kubelet's probe of a test pod that runs. A refused connection or an HTTP status would show that packets arrive.
_LOST_PROBE = re.compile(r"Readiness probe failed: Get (?!.*connection refused)")


class Edge(NamedTuple):
    """A probe between two hosts. failure: a line of evidence; empty if it has passed."""

    source: str
    target: str
    from_node: bool
    failure: str


class Break(NamedTuple):
    """A layer that is broken on these hosts, or between them. ends: the hosts of each failed path."""

    layer: str
    hosts: tuple[str, ...]
    evidence: tuple[str, ...]
    ends: frozenset[frozenset[str]] = frozenset()


def broken(seen: Evidence) -> Mapping[str, frozenset[str]]:
    """By host, the layers that the failed paths point to."""
    found: dict[str, frozenset[str]] = {}
    for failure in breaks(seen):
        layers = {START, LOCAL} if failure.layer == START and failure.ends else {failure.layer}
        found.update({host: found.get(host, frozenset()) | layers for host in failure.hosts})
    return found


def breaks(seen: Evidence) -> list[Break]:
    """Each failed path belongs to at most one result. Lower layers come first."""
    found = [_without_pod(_host(seen, name), reason) for name, reason in seen.pod_test.failed.items()]
    edges = _edges(seen)
    if not any(edge.failure for own in edges.values() for edge in own):
        return found
    cut: set[str] = set()
    for layer in ORDER[1:]:
        own = [edge for edge in edges.get(layer, ()) if cut.isdisjoint((edge.source, edge.target))]
        here = list(blame(layer, own))
        found += here
        cut.update(host for failure in here if layer in (LOCAL, REMOTE) for host in failure.hosts)
    return found


def _without_pod(host: str, reason: str) -> Break:
    """A pod that its own node cannot reach never becomes ready, so no other path to it is probed."""
    ends = [frozenset((host,))] if _LOST_PROBE.match(reason) else []
    return Break(START, (host,), (f"{host}, test pod: {reason}",), frozenset(ends))


def blame(layer: str, edges: Sequence[Edge]) -> Iterator[Break]:
    """Hosts at the broken end of the failed edges, each group with its evidence.

    A host is to blame if all of its edges of one direction and kind of source fail. Among those, the ones with the
    most failures come first. Of an edge that fails alone, either end may be broken.
    """
    # That a host reaches itself says nothing about its links.
    edges = [edge for edge in edges if edge.failure or edge.source != edge.target]
    while failed := [edge for edge in edges if edge.failure]:
        total, failures = Counter(_ends(edges)), Counter(_ends(failed))
        suspects = {end[0] for end, count in failures.items() if count == total[end]}
        score = Counter(host for edge in failed for host in suspects & {edge.source, edge.target})
        most = max(score.values(), default=0)
        ends = {host for edge in failed for host in (edge.source, edge.target)}
        hosts = {host for host, count in score.items() if count == most} or ends
        blamed = [edge for edge in failed if {edge.source, edge.target} & hosts]
        pairs = frozenset(frozenset((edge.source, edge.target)) for edge in blamed)
        yield Break(layer, tuple(sorted(hosts)), tuple(edge.failure for edge in blamed), pairs)
        edges = [edge for edge in edges if hosts.isdisjoint((edge.source, edge.target))]


def _ends(edges: Iterable[Edge]) -> Iterator[tuple[str, bool, bool]]:
    for edge in edges:
        yield edge.source, True, edge.from_node
        yield edge.target, False, edge.from_node


def _host(seen: Evidence, name: str) -> str:
    return seen.by_name[name].host if name in seen.by_name else name


def _edges(seen: Evidence) -> dict[str, list[Edge]]:
    """By layer. A Service is programmed on the node that calls it, so both ends of its edge are that node."""
    addresses = {node.address: node.host for node in seen.nodes}
    found: dict[str, list[Edge]] = {}
    dns_down = bool(seen.failed_paths(paths.DNS_POD)) or not seen.pod_test.dns_endpoints
    api_down = bool(seen.failed_paths(paths.API_SERVER))
    for host, probes in seen.paths.items():
        proxied = not any(attempt["seen"] for attempt in probes if attempt["kind"] == paths.DNS_SERVICE)
        for probe in probes:
            kind, target = probe["kind"], _host(seen, probe["node"]) if "node" in probe else host
            if kind == paths.API_SERVER:
                address = probe["target"].rpartition(":")[0].strip("[]")
                target = addresses.get(address, address)
            layer = {
                paths.TEST_POD: LOCAL if target == host else REMOTE,
                paths.LARGE: LARGE,
                paths.API_SERVER: API,
                paths.DNS_POD: DNS,
                paths.NAME: DNS if proxied and not dns_down else "",
                paths.NEW_SERVICE: SERVICE,
                paths.DNS_SERVICE: "" if dns_down else SERVICE,
                paths.API_SERVICE: "" if api_down else SERVICE,
            }.get(kind)
            if layer:
                failure = quote_path(host, probe) if probe["seen"] else ""
                found.setdefault(layer, []).append(Edge(host, target, probe.get("source") == paths.NODE, failure))
    return found
