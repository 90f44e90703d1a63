# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects of the controller that enforces NetworkPolicies for flannel and bridge (pure).

It is kube-router with only its firewall: pkg/options/options.go and pkg/controllers/netpol of
cloudnativelabs/kube-router. Its iptables rules and IP sets stay when it ends.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

NAME, NAMESPACE = "kubeops-network-policies", "kube-system"
IMAGE = "docker.io/cloudnativelabs/kube-router:v2.12.1"
LABEL = "app.kubernetes.io/name"
HEALTH_PORT = 20244
NODE_PORTS = "30000-32767"
# The kubelet creates it for the pod, and it lasts until the next boot, as the rules do. It proves that the rules are
# not those of another kube-router.
MARKER = f"/run/{NAME}"
CHAINS = r"KUBE-(ROUTER-(INPUT|FORWARD|OUTPUT)|POD-FW-|NWPLCY-)"
SETS = r"(inet6:)?KUBE-(SRC|DST)-"

_RBAC = "rbac.authorization.k8s.io"
_LOCK = "/run/xtables.lock"
_LOOPBACK = "127.0.0.1"
# Run in pkg/cmd/kube-router.go watches these, whichever of its controllers are on.
_WATCHED = {
    "": ["namespaces", "nodes", "pods", "services"],
    "discovery.k8s.io": ["endpointslices"],
    "networking.k8s.io": ["networkpolicies"],
}


def arguments(service_subnets: Sequence[str], node_ports: str) -> list[str]:
    """service_subnets: the cluster's own come first, one for each IP family.

    With IPVS, a pod's packets to Services are first delivered to its node, where they must pass unjudged.
    --netpol-default-deny is not used: it rejects the first connections of every new pod, also without any policy.
    """
    own = {":" in subnet: subnet for subnet in reversed(service_subnets)}
    return [
        "--run-firewall=true",
        "--run-router=false",
        "--run-service-proxy=false",
        "--enable-cni=false",
        f"--enable-ipv4={str(False in own).lower()}",
        f"--enable-ipv6={str(True in own).lower()}",
        *(
            f"--service-{'cluster' if subnet in own.values() else 'external'}-ip-range={subnet}"
            for subnet in service_subnets
        ),
        f"--service-node-port-range={node_ports}",
        f"--health-addr={_LOOPBACK}",
        f"--health-port={HEALTH_PORT}",
    ]


def objects(image: str = IMAGE, args: Sequence[str] = ()) -> list[dict[str, Any]]:
    """The ClusterRole comes first, since it stands for the installation."""
    rules = [{"apiGroups": [group], "resources": own, "verbs": ["list", "watch"]} for group, own in _WATCHED.items()]
    rules.append({"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]})
    spec = {
        "selector": {"matchLabels": {LABEL: NAME}},
        "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": "25%"}},
        "template": {"metadata": {"labels": {LABEL: NAME}}, "spec": _pod(image, args)},
    }
    return [
        _object(f"{_RBAC}/v1", "ClusterRole", rules=rules),
        _object(
            f"{_RBAC}/v1",
            "ClusterRoleBinding",
            roleRef={"apiGroup": _RBAC, "kind": "ClusterRole", "name": NAME},
            subjects=[{"kind": "ServiceAccount", "name": NAME, "namespace": NAMESPACE}],
        ),
        _object("v1", "ServiceAccount"),
        _object("apps/v1", "DaemonSet", spec=spec),
    ]


def _object(version: str, kind: str, **fields: Any) -> dict[str, Any]:
    metadata = {"name": NAME, "labels": {LABEL: NAME, "app.kubernetes.io/managed-by": "kubeops"}}
    place = {} if kind.startswith("Cluster") else {"namespace": NAMESPACE}
    return {"apiVersion": version, "kind": kind, "metadata": {**metadata, **place}, **fields}


def _pod(image: str, args: Sequence[str]) -> dict[str, Any]:
    """kube-router refuses to run without root. Its image links iptables to the node's variant, so it is writable."""
    health = {"httpGet": {"host": _LOOPBACK, "port": HEALTH_PORT, "path": "/healthz"}}
    container = {
        "name": "controller",
        "image": image,
        "args": list(args),
        "env": [{"name": "NODE_NAME", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}],
        "resources": {"requests": {"cpu": "25m", "memory": "64Mi"}},
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "capabilities": {"drop": ["ALL"], "add": ["NET_ADMIN", "NET_RAW"]},
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "readinessProbe": {**health, "periodSeconds": 2, "timeoutSeconds": 5, "failureThreshold": 10},
        "livenessProbe": {**health, "periodSeconds": 20, "timeoutSeconds": 5, "failureThreshold": 6},
        "volumeMounts": [
            {"name": "xtables-lock", "mountPath": _LOCK},
            {"name": "marker", "mountPath": MARKER, "readOnly": True},
        ],
    }
    return {
        "hostNetwork": True,
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "tolerations": [{"operator": "Exists"}],
        "priorityClassName": "system-node-critical",
        "serviceAccountName": NAME,
        "enableServiceLinks": False,
        "containers": [container],
        "volumes": [
            {"name": "xtables-lock", "hostPath": {"path": _LOCK, "type": "FileOrCreate"}},
            {"name": "marker", "hostPath": {"path": MARKER, "type": "DirectoryOrCreate"}},
        ],
    }
