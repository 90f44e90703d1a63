# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the DNS settings (pure)."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ....module_utils._core.finding import ERROR, Finding, shown
from ....module_utils._network.dns import cache, settings
from ..._inventory.model import Inventory, Surroundings, networks_or_none

UPSTREAMS, ZONES, HOSTS, CACHE = (f"kubeops_dns_{name}" for name in ("upstreams", "stub_zones", "hosts", "cache"))
READERS: dict[str, tuple[Callable[[Any], Any], Any, str]] = {
    UPSTREAMS: (settings.servers, (list, tuple), "[192.0.2.53, '192.0.2.54:5353']"),
    ZONES: (settings.stub_zones, Mapping, "{corp.example.com: [192.0.2.53]}"),
    HOSTS: (settings.hosts, Mapping, "{registry.example.com: 192.0.2.80}"),
}


def _finding(inventory: Inventory, rule: str, variable: str, message: str, fix: str) -> Finding:
    return Finding(rule, ERROR, message, fix, variable=variable, value=shown(inventory.value(variable)))


def _cached(inventory: Inventory) -> bool:
    return str(inventory.value(CACHE)).lower() in ("true", "yes", "on", "1")


def values(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Names and addresses are valid, and do not break the cluster's own DNS. Another rule reports a wrong type."""
    for variable, (read, kind, example) in READERS.items():
        given = inventory.value(variable)
        try:
            if given and isinstance(given, kind):
                _require_no_loop(inventory, variable, read(given))
        except ValueError as error:
            yield _finding(inventory, "dns.invalid", variable, str(error), f"correct it; the form is {example}")


def _require_no_loop(inventory: Inventory, variable: str, found: Any) -> None:
    domain, subnets = inventory.value("kubeops_dns_domain"), networks_or_none(inventory.value("kubeops_service_subnet"))
    zones = found if variable == ZONES else {".": found} if variable == UPSTREAMS else {}
    own = cache.nameservers(str(subnets[0])) if subnets else []
    for zone, servers in zones.items():
        # CoreDNS gives a query to the server block with the longest matching zone.
        if f".{domain}".endswith(f".{zone}") or f".{zone}".endswith(f".svc.{domain}"):
            raise ValueError(f"the zone {zone} would hide the names of Services in {domain}")
        looping = [server for server in servers if settings.host_of(server) in (own if _cached(inventory) else own[1:])]
        if looping:
            raise ValueError(f"{looping[0]} is the cluster DNS itself, so queries would loop")


def needs_coredns(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The settings apply to kubeadm's CoreDNS."""
    used = [*filter(inventory.value, READERS), *([CACHE] if _cached(inventory) else [])]
    if used and "coredns" not in str(inventory.value("kubeops_addons")):
        fix = "add coredns to kubeops_addons, or remove the variable"
        yield _finding(inventory, "dns.no_coredns", used[0], "needs CoreDNS, which is not in kubeops_addons", fix)


def node_cache(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The cache sets the nameservers of all pods."""
    if not _cached(inventory):
        return
    if inventory.group("windows_workers"):
        message = "the cache does not run on Windows workers, so queries of their pods would time out"
        yield _finding(inventory, "windows.dns_cache", CACHE, message, "set it to false")
    kubelet = inventory.value("kubeops_kubelet_config")
    if isinstance(kubelet, Mapping) and "clusterDNS" in kubelet:
        message = f"the kubelets already have their own clusterDNS, {shown(kubelet['clusterDNS'])}"
        fix = "set kubeops_kubelet_config without clusterDNS, or remove kubeops_dns_cache"
        yield _finding(inventory, "dns.cluster_dns", CACHE, message, fix)


RULES = (values, needs_coredns, node_cache)
