# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubelet of a simulated server, for a real API server. It reports the status of its node and pods.

It runs no containers.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import http.client
import json
import ssl
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from tests.e2e.background import in_background

from .machine import Machine, opened

CLIENT_CERTIFICATE = "c:\\var\\lib\\kubelet\\pki\\kubelet-client-current.pem"
CA_CERTIFICATE = "c:\\etc\\kubernetes\\pki\\ca.crt"
PROGRAM = "c:\\k\\kubelet.exe"
CERTIFICATE_SECONDS = 60
BEAT_SECONDS = 3
PATCH = "application/strategic-merge-patch+json"


class RefusedError(Exception):
    """The API server's answer."""


class Api:
    """A client with a token, or with a certificate and its key in one PEM."""

    def __init__(self, endpoint: str, authority: str = "", token: str = "", identity: str = "") -> None:
        self._endpoint = endpoint.removeprefix("https://")
        self._context = ssl.create_default_context(cadata=authority) if authority else ssl._create_unverified_context()
        self._headers = {"Authorization": f"Bearer {token}"} if token else {}
        if identity:
            with tempfile.NamedTemporaryFile("w") as pem:
                pem.write(identity)
                pem.flush()
                self._context.load_cert_chain(pem.name)

    def ask(self, method: str, path: str, body: Mapping[str, Any] | None = None) -> dict[str, Any]:
        connection = http.client.HTTPSConnection(self._endpoint, timeout=10, context=self._context)
        kind = PATCH if method == "PATCH" else "application/json"
        try:
            connection.request(
                method, path, json.dumps(body) if body else None, {**self._headers, "Content-Type": kind}
            )
            answer = connection.getresponse()
            text = answer.read()
        finally:
            connection.close()
        if answer.status >= http.client.BAD_REQUEST:
            raise RefusedError(f"{method} {path}: {answer.status} {text.decode(errors='replace')}")
        found: dict[str, Any] = json.loads(text)
        return found


def bootstrap(found: Mapping[str, Any], name: str) -> tuple[str, str]:
    """The CA, and a certificate with its key, as a kubelet gets them. found: discovery of a JoinConfiguration."""
    info = Api(found["apiServerEndpoint"]).ask("GET", "/api/v1/namespaces/kube-public/configmaps/cluster-info")
    cluster = yaml.safe_load(info["data"]["kubeconfig"])["clusters"][0]["cluster"]
    authority = base64.b64decode(cluster["certificate-authority-data"]).decode()
    if _pin(authority) not in found["caCertHashes"]:
        raise RefusedError("none of the public keys in the configuration is the CA's")
    key = ec.generate_private_key(ec.SECP256R1())
    api = Api(found["apiServerEndpoint"], authority, token=found["token"])
    secret = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    return authority, _signed(api, key, name) + secret.decode()


def _pin(authority: str) -> str:
    public = x509.load_pem_x509_certificate(authority.encode()).public_key()
    der = public.public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    return f"sha256:{hashlib.sha256(der).hexdigest()}"


def _signed(api: Api, key: ec.EllipticCurvePrivateKey, name: str) -> str:
    names = [(NameOID.ORGANIZATION_NAME, "system:nodes"), (NameOID.COMMON_NAME, f"system:node:{name}")]
    subject = x509.Name([x509.NameAttribute(kind, value) for kind, value in names])
    request = x509.CertificateSigningRequestBuilder().subject_name(subject).sign(key, hashes.SHA256())
    spec = {
        "request": base64.b64encode(request.public_bytes(serialization.Encoding.PEM)).decode(),
        "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
        "usages": ["digital signature", "client auth"],
    }
    path = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
    made = api.ask("POST", path, _object("certificates.k8s.io/v1", "CertificateSigningRequest", "node-csr-", spec=spec))
    until = time.monotonic() + CERTIFICATE_SECONDS
    while time.monotonic() < until:
        status = api.ask("GET", f"{path}/{made['metadata']['name']}").get("status", {})
        if "certificate" in status:
            return base64.b64decode(status["certificate"]).decode()
        time.sleep(1)
    raise RefusedError("nobody signed the certificate of the kubelet")


def _object(version: str, kind: str, name: str, **rest: Any) -> dict[str, Any]:
    """A name that ends with a dash gets a random ending."""
    metadata = {"generateName": name} if name.endswith("-") else {"name": name}
    metadata |= rest.pop("metadata", {})
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **rest}


@contextlib.contextmanager
def running(file: Path) -> Iterator[None]:
    """Simulate the kubelet whenever its service is running. file: the state of the machine."""
    with in_background(lambda stop: _loop(file, stop)):
        yield


def _loop(file: Path, stop: threading.Event) -> None:
    """A kubelet registers its Node once: a deleted Node comes back only after a restart."""
    registered = False
    while not stop.wait(BEAT_SECONDS):
        with opened(file) as machine:
            service = machine.services.get("kubelet")
            alive = service and service.state == "running" and machine.node and not machine.away
        registered = registered and bool(alive)
        if alive:
            # The API server may be away, as for any kubelet.
            with contextlib.suppress(OSError, RefusedError, http.client.HTTPException):
                beat(machine, register=not registered)
                registered = True


def beat(machine: Machine, register: bool) -> None:
    """Report the status of the node and its pods."""
    name = machine.node["node"]
    identity = machine.files[CLIENT_CERTIFICATE].text
    api = Api(machine.node["server"], machine.files[CA_CERTIFICATE].text, identity=identity)
    if register:
        with contextlib.suppress(RefusedError):  # it may be there
            api.ask("POST", "/api/v1/nodes", _node(machine, name))
    pods = api.ask("GET", f"/api/v1/pods?fieldSelector=spec.nodeName%3D{name}")["items"]
    network = "windows-flannel" in {_app(pod) for pod in pods} - set(machine.faults.crashing)
    api.ask("PATCH", f"/api/v1/nodes/{name}/status", {"status": _status(machine, network)})
    _renew_lease(api, name)
    for pod in pods:
        _report(api, pod, machine)


def _app(pod: Mapping[str, Any]) -> str:
    return str(pod["metadata"].get("labels", {}).get("app", ""))


def _list_flag(machine: Machine, prefix: str) -> list[str]:
    flags = [flag for flag in machine.services["kubelet"].path.split() if flag.startswith(prefix)]
    return [one for flag in flags for one in flag.removeprefix(prefix).split(",") if one]


def _node(machine: Machine, name: str) -> dict[str, Any]:
    labels = {
        "kubernetes.io/arch": "amd64",
        "kubernetes.io/hostname": name,
        "kubernetes.io/os": "windows",
        "node.kubernetes.io/windows-build": f"10.0.{machine.build}",
        **dict(one.split("=", 1) for one in _list_flag(machine, "--node-labels=")),
    }
    given = _list_flag(machine, "--register-with-taints=")
    taints = [dict(zip(("key", "value", "effect"), one.replace(":", "=").split("="))) for one in given]
    return _object("v1", "Node", name, metadata={"labels": labels}, spec={"taints": taints})


def _now() -> str:
    return datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def _condition(kind: str, status: str) -> dict[str, str]:
    moment = f"{_now()[:19]}Z"
    times = {"lastTransitionTime": moment, "lastHeartbeatTime": moment}
    return {"type": kind, "status": status, "reason": "Simulated", "message": "", **times}


def _status(machine: Machine, network: bool) -> dict[str, Any]:
    resources = {"cpu": "4", "memory": "8Gi", "pods": "110", "ephemeral-storage": "80Gi"}
    pressures = [_condition(f"{kind}Pressure", "False") for kind in ("Memory", "Disk", "PID")]
    no_network = {"status": "False", "reason": "KubeletNotReady", "message": "container runtime network not ready"}
    return {
        "addresses": [{"type": "InternalIP", "address": address} for address in machine.addresses[:1]],
        "capacity": resources,
        "allocatable": resources,
        "conditions": [*pressures, {**_condition("Ready", "True"), **({} if network else no_network)}],
        "nodeInfo": {
            "architecture": "amd64",
            "bootID": str(machine.starts),
            "containerRuntimeVersion": "containerd://2.3.4",
            "kernelVersion": f"10.0.{machine.build}.{machine.revision}",
            "kubeProxyVersion": "",
            "kubeletVersion": "v" + machine.files[PROGRAM].version,
            "machineID": machine.hostname,
            "operatingSystem": "windows",
            "osImage": machine.product,
            "systemUUID": machine.hostname,
        },
    }


def _renew_lease(api: Api, name: str) -> None:
    leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
    spec = {"holderIdentity": name, "leaseDurationSeconds": 40, "renewTime": _now()}
    try:
        api.ask("PATCH", f"{leases}/{name}", {"spec": spec})
    except RefusedError:
        api.ask("POST", leases, _object("coordination.k8s.io/v1", "Lease", name, spec=spec))


def _report(api: Api, pod: Mapping[str, Any], machine: Machine) -> None:
    """A pod that is being deleted is gone at once, and one that is never restarted succeeds at once."""
    path = f"/api/v1/namespaces/{pod['metadata']['namespace']}/pods/{pod['metadata']['name']}"
    if "deletionTimestamp" in pod["metadata"]:
        api.ask("DELETE", path, {"kind": "DeleteOptions", "apiVersion": "v1", "gracePeriodSeconds": 0})
        return
    started = f"{_now()[:19]}Z"
    state: dict[str, Any] = {"running": {"startedAt": started}}
    if _app(pod) in machine.faults.crashing:
        state = {"waiting": {"reason": "CrashLoopBackOff"}}
    elif pod["spec"]["restartPolicy"] == "Never":
        state = {"terminated": {"exitCode": 0}}
    if any(set(one["state"]) == set(state) for one in pod["status"].get("containerStatuses", ())):
        return
    ready = "running" in state
    containers = [
        {"name": one["name"], "image": one["image"], "imageID": "", "ready": ready, "restartCount": 0, "state": state}
        for one in pod["spec"]["containers"]
    ]
    status = {
        "phase": "Succeeded" if "terminated" in state else "Running",
        "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": started}],
        "containerStatuses": containers,
        **dict.fromkeys(("hostIP", "podIP"), machine.addresses[0]),
    }
    api.ask("PATCH", f"{path}/status", {"status": status})
