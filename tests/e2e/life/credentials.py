# SPDX-License-Identifier: GPL-3.0-or-later
"""Credentials that a rotation retires.

Each has a name, and either a token, or a client certificate with its key (pair) and its CA (authority).
"""

from __future__ import annotations

import base64
import http.client
import ssl
import tempfile
from collections.abc import Iterator, Sequence

import yaml

from tests.e2e.fault_generator.access import API_PORT, SYSTEM, ClusterError
from tests.e2e.fault_generator.user import DEFAULT, require

from .site import Client

Credential = dict[str, str]

PKI = "/etc/kubernetes/pki"
ETCD_CA, ETCD_PORT = "etcd/ca", 2379
CLIENTS = {"ca": "apiserver-kubelet-client", "front-proxy-ca": "front-proxy-client", ETCD_CA: "apiserver-etcd-client"}
TOKEN_SECONDS = 30 * 24 * 3600


def certificates(client: Client) -> list[Credential]:
    """One from each CA. An external etcd's CA is not rotated."""
    found = [
        {
            "name": name,
            "pair": client.read(f"{PKI}/{user}.crt", f"{PKI}/{user}.key"),
            "authority": client.read(f"{PKI}/{name}.crt"),
        }
        for name, user in CLIENTS.items()
        if not (name == ETCD_CA and client.etcd)
    ]
    return [_working(client, one) for one in found]


def tokens(client: Client) -> list[Credential]:
    """Of a service account that every backup has."""
    request = {"spec": {"expirationSeconds": TOKEN_SECONDS}}
    token = client.api("POST", f"{DEFAULT}/serviceaccounts/default/token", request)["status"]["token"]
    return [_working(client, {"name": "sa", "token": token})]


def _working(client: Client, credential: Credential) -> Credential:
    """A later rejection proves something only if it is accepted now."""
    accepted = _accepting(client, credential) == client.control_planes
    require(accepted, f"a credential of {credential['name']} is rejected before its rotation")
    return credential


def problems(client: Client, retired: Sequence[Credential]) -> Iterator[str]:
    published = _published(client)
    for one in retired:
        if hosts := _accepting(client, one):
            yield f"a credential of the retired {one['name']} is accepted by {', '.join(hosts)}"
        for name, text in published.items():
            if "authority" in one and one["authority"].strip() in text:
                yield f"the ConfigMap {name} has the retired {one['name']}"


def _published(client: Client) -> dict[str, str]:
    """The CAs that joining nodes, pods and aggregated API servers trust."""
    paths = (f"{SYSTEM}/configmaps/extension-apiserver-authentication", f"{DEFAULT}/configmaps/kube-root-ca.crt")
    found = {path.rpartition("/")[2]: "".join(client.api("GET", path)["data"].values()) for path in paths}
    info = client.api("GET", "/api/v1/namespaces/kube-public/configmaps/cluster-info")["data"]["kubeconfig"]
    encoded = yaml.safe_load(info)["clusters"][0]["cluster"]["certificate-authority-data"]
    return {**found, "cluster-info": base64.b64decode(encoded).decode()}


def _accepting(client: Client, credential: Credential) -> list[str]:
    return [host for host in client.control_planes if _accepts(client.addresses[host], credential)]


def _accepts(address: str, credential: Credential) -> bool:
    """Every authenticated user may read /api. etcd rejects a certificate by ending the connection."""
    etcd = credential["name"] == ETCD_CA
    port, path = (ETCD_PORT, "/version") if etcd else (API_PORT, "/api")
    headers = {"X-Remote-User": "life"} if credential["name"] == "front-proxy-ca" else {}
    if "token" in credential:
        headers["Authorization"] = f"Bearer {credential['token']}"
    connection = http.client.HTTPSConnection(address, port, timeout=10, context=_tls(credential))
    try:
        connection.request("GET", path, headers=headers)
        status = connection.getresponse().status
    except (OSError, http.client.HTTPException) as error:
        if etcd and isinstance(error, (ssl.SSLError, ConnectionResetError, BrokenPipeError)):
            return False
        raise ClusterError(f"{address}:{port}: {error}") from error
    finally:
        connection.close()
    require(status in (200, 401, 403), f"{address}:{port}{path}: HTTP {status}")
    return status == 200


def _tls(credential: Credential) -> ssl.SSLContext:
    """The server is not verified, so that only the server can reject."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if "pair" in credential:
        with tempfile.NamedTemporaryFile("w") as pair:
            pair.write(credential["pair"])
            pair.flush()
            context.load_cert_chain(pair.name)
    return context
