# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects of the controller that enforces NetworkPolicies for flannel and bridge (pure).

It is kube-router with only its firewall: pkg/options/options.go and pkg/controllers/netpol of
cloudnativelabs/kube-router. Its iptables rules and IP sets stay when it ends.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from . import bridge
from . import policy_scripts as scripts

NAME, NAMESPACE = "kubeops-network-policies", "kube-system"
IMAGE = "docker.io/cloudnativelabs/kube-router:v2.12.1"
LABEL = "app.kubernetes.io/name"
HEALTH_PORT = 20244
NODE_PORTS = "30000-32767"
# The kubelet creates it for the pod, and it lasts until the next boot, as the rules do. It proves that the rules are
# not those of another kube-router.
MARKER = f"/run/{NAME}"
STATE = f"/var/lib/{NAME}"
CHAINS = r"KUBE-(ROUTER-(INPUT|FORWARD|OUTPUT|HOLD)|POD-FW-|NWPLCY-)"
SETS = r"(inet6:)?KUBE-(SRC|DST)-"

_RBAC = "rbac.authorization.k8s.io"
_LOCK = "/run/xtables.lock"
_CNI = "/var/lib/cni"
_VOLUMES = {_LOCK: "xtables-lock", MARKER: "policies-run", STATE: "policies-state", _CNI: "cni-state"}
_HOLD = "KUBE-ROUTER-HOLD"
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
    rules.append({"apiGroups": [""], "resources": ["pods/status"], "verbs": ["patch"]})  # see scripts.UNREPORTED
    spec = {
        "selector": {"matchLabels": {LABEL: NAME}},
        "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": "25%"}},
        "template": {"metadata": {"labels": {LABEL: NAME, "k8s-app": NAME}}, "spec": _pod(image, args)},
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
    node = {"name": "NODE_NAME", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}
    controller = {
        "name": "controller",
        "image": image,
        "command": ["sh", "-c", scripts.CONTROLLER, "kube-router"],
        "args": list(args),
        "env": [
            node,
            *_env(RUN=MARKER, HOLD=_HOLD, RESTORE=scripts.RESTORE, SPLIT=scripts.SPLIT),
            *_env(NAMESPACES=scripts.NAMESPACES, HASHES=scripts.HASHES, CONFIRMED=scripts.CONFIRMED),
        ],
        "resources": {"requests": {"cpu": "25m", "memory": "64Mi"}},
        "securityContext": _security("NET_ADMIN", "NET_RAW"),
        "readinessProbe": {**health, "periodSeconds": 2, "timeoutSeconds": 5, "failureThreshold": 10},
        "livenessProbe": {**health, "periodSeconds": 20, "timeoutSeconds": 5, "failureThreshold": 6},
        "volumeMounts": [_mount(_LOCK, writes=True), _mount(MARKER, writes=True)],
    }
    guard = {
        "name": "guard",
        "image": image,
        "command": ["sh", "-c", scripts.GUARD],
        "env": [
            node,
            *_env(RUN=MARKER, STATE=STATE, CNI=_CNI, HOLD=_HOLD, BRIDGES=f"cni0 {bridge.INTERFACE}"),
            *_env(OWNERS=scripts.OWNERS, UNREPORTED=scripts.UNREPORTED, COMMENT_LENGTH=str(scripts.COMMENT_LENGTH)),
        ],
        "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}},
        "securityContext": _security("NET_ADMIN", "NET_RAW"),
        "volumeMounts": [*(_mount(path, writes=True) for path in (_LOCK, MARKER, STATE)), _mount(_CNI)],
    }
    return {
        "hostNetwork": True,
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "tolerations": [{"operator": "Exists"}],
        "priorityClassName": "system-node-critical",
        "serviceAccountName": NAME,
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 2,  # kube-router would wait for scripts.RESTORE
        "containers": [controller, guard],
        "volumes": list(map(_volume, _VOLUMES)),
    }


def make_flannel_wait(items: Iterable[Mapping[str, Any]]) -> None:
    """Let flannel's pods wait for the controller, so that no pod starts without rules on a new or rebooted node."""
    for item in items:
        pod = item["spec"]["template"]["spec"] if item["kind"] == "DaemonSet" else {}
        for image in [agent["image"] for agent in pod.get("containers", ()) if agent["name"] == "kube-flannel"]:
            waiting = {
                "name": "wait-for-network-policies",
                "image": image,
                "command": ["sh", "-c", scripts.WAIT],
                "env": _env(RUN=MARKER, STATE=STATE, CONTROLLER=NAME),
                "securityContext": _security(),
                "volumeMounts": [_mount(MARKER), _mount(STATE)],
            }
            pod["initContainers"] = [*pod.get("initContainers", ()), waiting]
            pod["volumes"] = [*pod.get("volumes", ()), _volume(MARKER), _volume(STATE)]


def _env(**values: str) -> list[dict[str, str]]:
    return [{"name": name, "value": value} for name, value in values.items()]


def _security(*capabilities: str) -> dict[str, Any]:
    """SELinux keeps the usual type of containers from the node's directories."""
    return {
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"], **({"add": list(capabilities)} if capabilities else {})},
        "seccompProfile": {"type": "RuntimeDefault"},
        "seLinuxOptions": {"type": "spc_t"},
    }


def _mount(path: str, *, writes: bool = False) -> dict[str, Any]:
    return {"name": _VOLUMES[path], "mountPath": path, **({} if writes else {"readOnly": True})}


def _volume(path: str) -> dict[str, Any]:
    kind = "FileOrCreate" if path == _LOCK else "DirectoryOrCreate"
    return {"name": _VOLUMES[path], "hostPath": {"path": path, "type": kind}}
