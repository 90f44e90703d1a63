# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The DNS cache on each node: CoreDNS as a DaemonSet, behind a Service that uses only the node's own pod (pure).

Pods get the cache as their first nameserver and the cluster DNS as their second. It needs no privileges, no interface
and no further image, and works with every mode of kube-proxy.
https://kubernetes.io/docs/concepts/services-networking/service-traffic-policy/
"""

from __future__ import annotations

from collections.abc import Mapping
from ipaddress import ip_address, ip_network
from typing import Any

from ..._kube.apply.objects import Object

NAME = "dns-cache"
KUBESPRAYS = "nodelocaldns"
NAMESPACE = "kube-system"
LABELS = {"k8s-app": NAME}
# The reason in a plan for the removal of Kubespray's cache, which is no drift.
UNUSED = "no pod or node uses it any more"
# Queries go on over TCP, which does not suffer from lost conntrack entries. Negative answers are kept only briefly, so
# that a new Service is soon found.
_COREFILE = """.:53 {{
    errors
    health {{
        lameduck 5s
    }}
    ready
    prometheus :9153
    cache {{
        success 9984 30
        denial 9984 5
    }}
    forward . {cluster_dns} {{
        force_tcp
    }}
    reload
}}
"""


def address(cluster_dns: str) -> str:
    """The cache's ClusterIP. Like that of the cluster DNS, it is in the range that is meant for static addresses."""
    return str(ip_address(cluster_dns) + 1)


def nameservers(service_subnet: str) -> list[str]:
    """The kubelet's clusterDNS. The cluster DNS has the tenth address (GetDNSIP in kubeadm's constants.go)."""
    cluster_dns = str(ip_network(service_subnet.partition(",")[0].strip(), strict=False).network_address + 10)
    return [address(cluster_dns), cluster_dns]


def service(cluster_dns: str, *, enabled: bool) -> Object:
    """Without the cache, the Service leads to the cluster DNS, because running pods still have its address."""
    ports = [{"name": f"dns-{name.lower()}", "port": 53, "protocol": name, "targetPort": 53} for name in ("UDP", "TCP")]
    spec = {
        "clusterIP": address(cluster_dns),
        "selector": LABELS if enabled else {"k8s-app": "kube-dns"},
        "internalTrafficPolicy": "Local" if enabled else "Cluster",
        "ports": ports,
    }
    return _object("v1", "Service", spec=spec)


def workload(cluster_dns: str, coredns: Mapping[str, Any]) -> list[Object]:
    """The ConfigMap and the DaemonSet. coredns: the pod spec of the cluster DNS, whose image is used."""
    pod = {
        "priorityClassName": "system-node-critical",
        "automountServiceAccountToken": False,
        "dnsPolicy": "Default",
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "tolerations": [{"operator": "Exists"}],
        "containers": [_container(coredns["containers"][0]["image"])],
        "volumes": [{"name": "config", "configMap": {"name": NAME}}],
        **{name: coredns[name] for name in ("imagePullSecrets",) if name in coredns},
    }
    spec = {
        "selector": {"matchLabels": LABELS},
        # The new pod of a node is ready before the old one stops.
        "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "25%", "maxUnavailable": 0}},
        "template": {"metadata": {"labels": LABELS}, "spec": pod},
    }
    return [
        _object("v1", "ConfigMap", data={"Corefile": _COREFILE.format(cluster_dns=cluster_dns)}),
        _object("apps/v1", "DaemonSet", spec=spec),
    ]


def rolled_out(daemon_set: Mapping[str, Any], nodes_down: int) -> bool:
    """Whether all nodes but those that are down run the current pod."""
    status = daemon_set.get("status") or {}
    least = status.get("desiredNumberScheduled", 0) - nodes_down
    seen = status.get("observedGeneration") == daemon_set["metadata"]["generation"]
    return bool(seen and min(status.get("updatedNumberScheduled", 0), status.get("numberAvailable", 0)) >= least)


def _object(version: str, kind: str, **fields: Any) -> Object:
    metadata = {"name": NAME, "namespace": NAMESPACE, "labels": {**LABELS, "app.kubernetes.io/managed-by": "kubeops"}}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def _container(image: str) -> Object:
    return {
        "name": NAME,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "args": ["-conf", "/etc/coredns/Corefile"],
        "ports": [{"name": "metrics", "containerPort": 9153, "protocol": "TCP"}],
        "resources": {"requests": {"cpu": "25m", "memory": "32Mi"}, "limits": {"memory": "170Mi"}},
        "volumeMounts": [{"name": "config", "mountPath": "/etc/coredns", "readOnly": True}],
        "livenessProbe": {"httpGet": {"path": "/health", "port": 8080}, "initialDelaySeconds": 60, "timeoutSeconds": 5},
        "readinessProbe": {"httpGet": {"path": "/ready", "port": 8181}, "periodSeconds": 5, "timeoutSeconds": 5},
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"add": ["NET_BIND_SERVICE"], "drop": ["ALL"]},
        },
    }
