# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods that record how they are stopped, and certificates that expire while a cluster is off."""

from __future__ import annotations

import base64
import json
import re
import shlex
from collections.abc import Sequence
from datetime import datetime, timedelta, timezone
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from .cluster import Cluster

IMAGE = "registry.k8s.io/e2e-test-images/agnhost:2.53"
DATA, PKI = "/var/lib/power-test", "/etc/kubernetes/pki"
ON_HOST = {"hostPath": {"path": DATA, "type": "DirectoryOrCreate"}}
CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----\n", re.DOTALL)
# As the package unattended-upgrades installs it.
CAP = (
    "mkdir -p /usr/lib/systemd/logind.conf.d; printf '[Login]\\nInhibitDelayMaxSec=30\\n' "
    "> /usr/lib/systemd/logind.conf.d/unattended-upgrades-logind-maxdelay.conf"
)
IN_ORDER = [f"{name}-{event}" for name in ("client", "database", "network") for event in ("hook", "stopped")]


def pod(name: str, node: str, seconds: int, volume: dict[str, Any], **spec: object) -> dict[str, Any]:
    """A pod without a controller that needs so many seconds to stop."""
    log = f"echo $(date +%s) {name}-{{}} >> /data/log"
    container = {
        "name": name,
        "image": IMAGE,
        "command": [
            "sh",
            "-c",
            f"trap 'sleep {seconds}; {log.format('stopped')}; sleep 1; exit' TERM; sleep 999999 & wait",
        ],
        "lifecycle": {"preStop": {"exec": {"command": ["sh", "-c", log.format("hook")]}}},
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    volumes = [{"name": "data", **volume}]
    return _object(
        "Pod", name, nodeName=node, containers=[container], volumes=volumes, terminationGracePeriodSeconds=80, **spec
    )


def _object(kind: str, name: str, **spec: object) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "labels": {"test": "power"}}, "spec": spec}


def create(cluster: Cluster, *items: dict[str, Any]) -> None:
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    cluster.kubectl("cp1", f"apply -f - <<< {shlex.quote(text)}")
    names = " ".join(one["metadata"]["name"] for one in items if one["kind"] == "Pod")
    cluster.kubectl("cp1", f"wait --for=condition=Ready --timeout=300s pod {names}")


def deploy(cluster: Cluster) -> None:
    """The database is on another node than its client and its network, and that node is cordoned."""
    size, shared = {"storage": "1Mi"}, {"accessModes": ["ReadWriteOnce"], "storageClassName": "power"}
    create(
        cluster,
        _object("PersistentVolume", "power", capacity=size, **shared, **ON_HOST),
        _object("PersistentVolumeClaim", "power", resources={"requests": size}, **shared),
        pod("client", "w2", 3, ON_HOST),
        pod("database", "w1", 5, {"persistentVolumeClaim": {"claimName": "power"}}),
        pod("network", "w2", 1, ON_HOST, priorityClassName="system-cluster-critical"),
    )
    cluster.kubectl("cp1", "cordon w1")


def events(cluster: Cluster, nodes: Sequence[str] = ("w1", "w2")) -> list[str]:
    """What the pods have recorded since the last call, oldest first."""
    lines = [line for node in nodes for line in cluster.sh(node, f"cat {DATA}/log; rm -f {DATA}/log").splitlines()]
    return [line.split()[1] for line in sorted(lines)]


def state(cluster: Cluster) -> str:
    """What must be the same after a start."""
    pods = "N:.metadata.name,U:.metadata.uid,R:.status.containerStatuses[*].ready"
    nodes = "N:.metadata.name,C:.spec.unschedulable"
    return "".join(
        cluster.kubectl("cp1", f"get {kind} -o 'custom-columns={columns}'")
        for kind, columns in (("pods", pods), ("nodes", nodes))
    )


def expire(cluster: Cluster, nodes: Sequence[str]) -> None:
    """Replace the certificates that the cluster's CAs have signed with copies that expired yesterday."""
    keys: dict[x509.Name, Any] = {}
    for name in ("ca", "etcd/ca", "front-proxy-ca"):
        pem = cluster.sh("cp1", f"cat {PKI}/{name}.crt {PKI}/{name}.key").encode()
        keys[x509.load_pem_x509_certificate(pem).subject] = serialization.load_pem_private_key(pem, None)

    def expired(found: re.Match[str]) -> str:
        old, end = x509.load_pem_x509_certificate(found[0].encode()), datetime.now(timezone.utc) - timedelta(days=1)
        if old.subject in keys:
            return found[0]
        new = x509.CertificateBuilder(old.issuer, old.subject, old.public_key(), old.serial_number)
        new = new.not_valid_before(end - timedelta(days=365)).not_valid_after(end)
        for extension in old.extensions:
            new = new.add_extension(extension.value, extension.critical)
        return new.sign(keys[old.issuer], hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()

    def embedded(found: re.Match[str]) -> str:
        return base64.b64encode(CERTIFICATE.sub(expired, base64.b64decode(found[0]).decode()).encode()).decode()

    files = f"{PKI}/*.crt {PKI}/etcd/*.crt /etc/kubernetes/*.conf /var/lib/kubelet/pki/kubelet-client-current.pem"
    for node in nodes:
        writes = []
        for part in cluster.sh(node, f'for f in $(ls {files}); do echo "FILE $f"; cat $f; done').split("FILE ")[1:]:
            path, text = part.split("\n", 1)
            changed = re.sub(r"(?<=client-certificate-data: )\S+", embedded, CERTIFICATE.sub(expired, text))
            if changed != text:
                writes.append(f"printf %s {shlex.quote(changed)} > {path}")
        cluster.sh(node, " && ".join(writes))
