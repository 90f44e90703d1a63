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

from ..._core.plan import Refused
from ..._etcd import access
from ..._kube import api_object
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


def proxied_endpoints(workload: Object, helm_release: str) -> list[str]:
    """The API server's loopback addresses in its pod template, as host:port; none if it belongs to this release."""
    if helm_release and api_object.annotation(workload, "meta.helm.sh/release-name") == helm_release:
        return []
    found = [
        {variable["name"]: variable.get("value") for variable in container.get("env") or ()}
        for container in api_object.containers(workload)
    ]
    return sorted({f"{env[HOST]}:{env.get(PORT)}" for env in found if re.fullmatch(_LOOPBACK, env.get(HOST) or "")})


def endpoint_fix(workload: Object) -> str:
    """How to move it from an address that goes away. Without kube-proxy, Cilium cannot start without an address."""
    if not workload["metadata"]["name"].startswith("cilium"):
        return f"set {HOST} there to the address of a control plane node, or remove it and {PORT}"
    return (
        "with the tool that manages Cilium, set k8sServiceHost to the address of a control plane node, and after the "
        f"take-over to the new endpoint, with k8sServicePort. A manifest has {HOST} and {PORT} instead"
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


def as_kubeadms(managed_fields: Iterable[Object]) -> list[Object]:
    """The field managers with kubeadm in the place of Kubespray's kubectl. Upgrades refuse fields of other managers."""
    return [
        {**entry, "manager": "kubeadm"} if entry.get("manager") == _APPLIED_BY else entry for entry in managed_fields
    ]
