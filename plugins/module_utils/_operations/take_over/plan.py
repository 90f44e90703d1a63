# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decisions about what Kubespray has left on a node and in the cluster (pure).

Paths and defaults are those of Kubespray's roles kubernetes/node, etcd, kubernetes-apps/ansible and
network_plugin/calico.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from ..._core.errors import Refusal
from ..._core.finding import some
from ..._core.plan import Refused
from ..._etcd import access
from ..._kube import api_object
from ..._network.dns import corefile
from ..._version.version import numbers

Object = Mapping[str, Any]

# Calico reads the API server's address from this ConfigMap.
SERVICES_ENDPOINT = "kubernetes-services-endpoint"
HOST, PORT = "KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT"
_LOOPBACK = r"(?:\blocalhost|\b127\.0\.0\.1|\[::1)"

_COREDNS_POD = {
    "nodeSelector": {"kubernetes.io/os": "linux"},
    "tolerations": [{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}],
}
_COREDNS_RESOURCES = {"limits": {"memory": "300Mi"}, "requests": {"cpu": "100m", "memory": "70Mi"}}
_APPLIED_BY = "kubectl-client-side-apply"

DNS_CACHE = "nodelocaldns"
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


def etcd_refusals(flags: Mapping[str, str], address: str) -> Iterator[Refused]:
    """Why the service cannot become kubeadm's static pod, which has the API server's address and one CA."""
    urls = {"advertise-client-urls": access.CLIENT_PORT, "initial-advertise-peer-urls": access.PEER_PORT}
    for name, port in urls.items():
        if flags.get(name) != access.url(address, port):
            evidence = f"etcd has --{name}={flags.get(name, '')}, but kubeadm would use {access.url(address, port)}"
            yield Refused("take_over.etcd_address", evidence, "kubeops_node_ip", "give etcd the API server's address")
    if flags.get("wal-dir"):
        fix = "move its files to member/wal in the data directory, one member at a time"
        yield Refused("take_over.etcd_settings", "etcd has a separate write-ahead log directory", "", fix)
    if not flags.get("trusted-ca-file") or flags.get("peer-trusted-ca-file") != flags["trusted-ca-file"]:
        evidence = "etcd does not use one CA for clients and peers"
        yield Refused("take_over.etcd_settings", evidence, "", "use the same CA file for both")


def version_refusals(running: str, tag: str) -> Iterator[Refused]:
    """A member can return to its service only from the same minor version, and must not be downgraded."""
    old, new = numbers(running), numbers(tag)
    if new[:2] != old[:2] or new < old:
        evidence = f"etcd runs {running}, and the static pod would have the image tag {tag}"
        fix = f"set ClusterConfiguration.etcd.local.imageTag to {running}-0, or to a newer patch release"
        yield Refused("take_over.etcd_version", evidence, "kubeops_kubeadm_extra", fix)


def proxy_clients(sockets: str, configurations: Mapping[str, str], port: int) -> list[str]:
    """Who still uses the proxy. sockets: established connections from ss -Htnp. configurations: CNI files by path."""
    place = re.compile(rf"{_LOOPBACK}\]?:{port}\b")
    rows = [line.split() for line in sockets.splitlines()]
    owners = [" ".join(row[4:]) for row in rows if len(row) > 3 and place.search(row[3])]
    programs = {found[1] if (found := re.search(r'"([^"]+)"', owner)) else "an unknown process" for owner in owners}
    return [*sorted(programs), *(path for path, text in configurations.items() if place.search(text))]


def reads_services_endpoint(workload: Object) -> bool:
    """Whether its pods get the API server's address from Calico's ConfigMap."""
    sources = (source for container in api_object.containers(workload) for source in container.get("envFrom") or ())
    return any(source.get("configMapRef", {}).get("name") == SERVICES_ENDPOINT for source in sources)


def fixed_endpoints(workload: Object) -> list[str]:
    """The API server addresses in its pod template, as host:port."""
    found = [
        {variable["name"]: variable.get("value") for variable in container.get("env") or ()}
        for container in api_object.containers(workload)
    ]
    return sorted({f"{env[HOST]}:{env[PORT]}" for env in found if env.get(HOST) and env.get(PORT)})


def endpoint_fix(workload: Object) -> str:
    """How to move it from an address that goes away. Without kube-proxy, Cilium cannot start without an address."""
    if not workload["metadata"]["name"].startswith("cilium"):
        return f"set {HOST} and {PORT} there to an address that does not depend on one node, or remove them"
    return (
        "set Cilium's k8sServiceHost to the address of a control plane node that is not the cluster's endpoint, and "
        "after the take-over to the new endpoint, with k8sServicePort. With kubeops_cni: cilium, edit the values of "
        f"kubeops_cilium and run create_cluster. Otherwise use the tool that installed it; a manifest has {HOST}"
    )


def is_kubesprays(deployment: Object) -> bool:
    """Whether Kubespray wrote this CoreDNS Deployment."""
    return bool((deployment["spec"]["template"]["metadata"].get("annotations") or {}).get("createdby") == "kubespray")


def why_coredns_stays(deployment: Object, default_tag: str, conflicts: Collection[str]) -> str:
    """Why kubeadm must not replace this Deployment; empty if it may.

    conflicts: Services that have the name or the address of kubeadm's, but not both.
    kubeadm cannot migrate a Corefile to an older version (cmd/kubeadm/app/phases/addons/dns/dns.go).
    """
    pod = deployment["spec"]["template"]["spec"]
    container, tag = pod["containers"][0], pod["containers"][0]["image"].rpartition(":")[2]
    keys = [item["key"] for volume in pod["volumes"] for item in volume.get("configMap", {}).get("items", ())]
    own = {
        **{name: pod.get(name) != default for name, default in _COREDNS_POD.items()},
        "affinity": "requiredDuringScheduling" in json.dumps(pod.get("affinity")),
        "resources": container.get("resources") != _COREDNS_RESOURCES,
        "files": keys != ["Corefile"] or len(pod["volumes"]) > 1,
        "containers": len(pod["containers"]) > 1,
    }
    if any(own.values()):
        return f"kubeadm would not keep its {' and '.join(name for name in own if own[name])}"
    if not () < numbers(tag) <= numbers(default_tag):
        return f"it runs {tag}, and kubeadm would install {default_tag}"
    return f"kubeadm's Service kube-dns would conflict with {', '.join(conflicts)}" if conflicts else ""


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
    # The zones of the cluster, and the two reverse zones, go to CoreDNS.
    if _plugins(cached) - {*_CACHE_PLUGINS} or len({_targets(server) for server in cached if not _is_root(server)}) > 1:
        return "it has its own zones, hosts or plugins"
    if _plugins(served) & {*_ANSWERING_PLUGINS} or not all(map(_is_root, served)):
        return "CoreDNS has its own zones, hosts or rewrite rules"
    if [*map(_targets, filter(_is_root, cached))] != [*map(_targets, served)]:
        return "it has other upstream servers than CoreDNS"
    blocking = sorted(policy["metadata"]["name"] for policy in policies if _may_block_dns(policy))
    return f"the network policies {some(blocking)} may block another DNS server" if blocking else ""


def looping_address(cache: str, resolv_conf: str) -> str:
    """The cache's own address, if a new pod of it would forward to that and exit (plugin/loop in CoreDNS).

    Kubespray adds the address to the node's resolv.conf after it has started the first pods, which keep their copy.
    """
    try:
        roots = [
            server
            for server in corefile.parse(cache).block
            if _is_root(server) and "/etc/resolv.conf" in _targets(server)
        ]
    except Refusal:
        return ""  # why_cache_stays reports it
    bound = [address for server in roots if (bind := server.find("bind")) for address in bind.words[1:]]
    nameservers = [line.split()[:2] for line in resolv_conf.splitlines()]
    return next((address for address in bound if ["nameserver", address] in nameservers), "")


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


def as_kubeadms(managed_fields: Iterable[Object]) -> list[Object]:
    """The field managers with kubeadm in the place of Kubespray's kubectl. Upgrades refuse fields of other managers."""
    return [
        {**entry, "manager": "kubeadm"} if entry.get("manager") == _APPLIED_BY else entry for entry in managed_fields
    ]
