# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the collection's DNS cache can replace nodelocaldns, from Kubespray's role kubernetes-apps/ansible."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any
from urllib.parse import quote

from ..._core.errors import Refusal
from ..._core.finding import some
from ..._kube import workload
from ..._kube.api import ApiClient, object_path
from ..._network.cni import calico_probe
from ..._network.dns import cache, coredns, corefile

Object = Mapping[str, Any]

NAMESPACE = "kube-system"
DNS_CACHE = cache.KUBESPRAYS
_INSTEAD = " # instead of /etc/resolv.conf"
_CACHE_PLUGINS = ("errors", "cache", "reload", "loop", "bind", "forward", "prometheus", "health")
# Kubespray's cache does not ask CoreDNS for external names, so these have had no effect on them.
_ANSWERING_PLUGINS = ("rewrite", "template", "k8s_external", "hosts")
POLICIES = {
    "networking.k8s.io/v1": ("networkpolicies",),
    "policy.networking.k8s.io/v1alpha1": ("adminnetworkpolicies", "baselineadminnetworkpolicies"),
    "policy.networking.k8s.io/v1alpha2": ("clusternetworkpolicies",),
    "crd.projectcalico.org/v1": ("networkpolicies", "globalnetworkpolicies"),
    "cilium.io/v2": ("ciliumnetworkpolicies", "ciliumclusterwidenetworkpolicies"),
}


def observe(api: ApiClient, service_subnet: str) -> dict[str, str] | None:
    """None without Kubespray's cache."""
    theirs = api.get(object_path("configmaps", DNS_CACHE, NAMESPACE))
    if not theirs or not api.get(object_path("daemonsets", DNS_CACHE, NAMESPACE, workload.APPS)):
        return None
    address, text = cache.nameservers(service_subnet)[0], as_written(theirs["data"].get("Corefile", ""))
    if taken := sorted(services(api, f"spec.clusterIP={address}") - {f"{NAMESPACE}/{cache.NAME}"}):
        return {"stays": f"the Service {taken[0]} has the new cache's address, {address}"}
    policies = [
        policy
        for group, kinds in POLICIES.items()
        for kind in kinds
        for policy in calico_probe.custom(api, kind, group)
    ]
    cluster_dns = (api.get(coredns.CONFIG) or {}).get("data", {}).get("Corefile", "")
    return {"stays": why_cache_stays(text, cluster_dns, policies)}


def services(api: ApiClient, selector: str) -> set[str]:
    """Those with these fields, as namespace/name."""
    found = api.items(f"{object_path('services', '')}?fieldSelector={quote(selector)}")
    return {f"{policy['metadata']['namespace']}/{policy['metadata']['name']}" for policy in found}


def why_cache_stays(cache: str, cluster_dns: str, policies: Iterable[Object]) -> str:
    """Why pods must keep Kubespray's DNS cache; empty if the collection's would give them the same answers.

    cache, cluster_dns: the two Corefiles. The collection's cache is a pod with its own address, and asks only CoreDNS.
    """
    try:
        cached, served = (
            [server for server in corefile.parse(text).block if server.words] for text in (cache, cluster_dns)
        )
    except Refusal as error:
        return f"a Corefile cannot be read: {error.seen}"
    if has_own_answers(cached):
        return "it has its own zones, hosts or plugins"
    if _plugins(served) & {*_ANSWERING_PLUGINS} or not all(map(_is_root, served)):
        return "CoreDNS has its own zones, hosts or rewrite rules"
    if [*map(_targets, filter(_is_root, cached))] != [*map(_targets, served)]:
        return "it has other upstream servers than CoreDNS"
    blocking = sorted(policy["metadata"]["name"] for policy in policies if _may_block_dns(policy))
    return f"the network policies {some(blocking)} may block another DNS server" if blocking else ""


def has_own_answers(servers: Sequence[corefile.Entry]) -> bool:
    """Whether it does more than forward. The zones of the cluster, and the two reverse zones, go to CoreDNS."""
    targets = {_targets(server) for server in servers if server.words and not _is_root(server)}
    return bool(_plugins(servers) - {*_CACHE_PLUGINS}) or len(targets) > 1


def root_server(cache: str) -> tuple[str, Sequence[str]]:
    """Its address, and where it forwards external names; empty if its Corefile does not tell."""
    try:
        roots = [server for server in corefile.parse(cache).block if _is_root(server)]
    except Refusal:
        return "", ()
    bind = roots[0].find("bind") if roots else None
    return (bind.words[-1], _targets(roots[0])[2:]) if bind else ("", ())


def forwarding_to(cache: str, servers: Sequence[str]) -> str:
    """The Corefile with these servers in the place of resolv.conf."""
    line = r"^([ \t]*forward \. )/etc/resolv\.conf( \{)?[ \t]*$"
    return re.sub(line, rf"\g<1>{' '.join(servers)}\2{_INSTEAD}", as_written(cache), flags=re.MULTILINE)


def as_written(cache: str) -> str:
    """The Corefile before forwarding_to."""
    return re.sub(rf"(forward \. )[^{{\n]*?( \{{)?{re.escape(_INSTEAD)}", r"\1/etc/resolv.conf\2", cache)


def _plugins(servers: Iterable[corefile.Entry]) -> set[str]:
    return {entry.words[0] for server in servers for entry in server.block if entry.words}


def _is_root(server: corefile.Entry) -> bool:
    return server.words in (["."], [".:53"])


def _targets(server: corefile.Entry) -> tuple[str, ...]:
    found = server.find("forward")
    return tuple(found.words) if found else ()


def _may_block_dns(policy: Object) -> bool:
    """It restricts the egress of clients, or may select the pods of the cache."""
    rules = json.dumps([policy.get("spec"), policy.get("specs")]).lower()
    return '"egress' in rules or policy["metadata"].get("namespace", "kube-system") == "kube-system"
