# SPDX-License-Identifier: GPL-3.0-or-later
"""With the manual's recipe, Traefik serves the Ingress objects of ingress-nginx.

Chart and image come from the bundle: build it with the recipe in the inventory. The lab has no load balancer for
Services, so the client uses node ports.
"""

from __future__ import annotations

import base64
import hashlib
import json
import socket
import ssl
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests import helm_chart, published_charts
from tests.recipes import recipes

from .cluster import BUNDLE, FULL_ONLY, Cluster, PlaybookRun, merged
from .replicas import deployment

INGRESS_CLASS, TRAEFIK = recipes()["Replace ingress-nginx"]["kubeops_extra_addons"]
IMAGE = "docker.io/library/traefik"
HTTP, HTTPS = 30080, 30443
PASSWORD = b"correct-horse-battery"
LOGIN = {"auth-type": "basic", "auth-secret": "shop-users"}


def bundled_tag() -> str:
    """The tag of Traefik's image; empty unless the bundle has both an image and the recipe's chart."""
    if TRAEFIK["version"] not in published_charts.bundled("chart", "traefik"):
        return ""
    names = [one["name"] for one in json.loads((BUNDLE / "manifest.json").read_text())["files"]]
    return next((name.removeprefix(f"{IMAGE}:") for name in names if name.startswith(f"{IMAGE}:")), "")


pytestmark = [
    FULL_ONLY,
    helm_chart.with_helm,
    pytest.mark.skipif(not bundled_tag(), reason="the bundle lacks Traefik's chart or image (docs/addons.md)"),
]


@dataclass(frozen=True)
class Client:
    """A client outside the cluster. address: a node with a pod of Traefik."""

    address: str
    certificate: Path

    def get(self, name: str, path: str = "/hostname", tls: bool = False, **headers: str) -> tuple[int, str]:
        """The status, and the redirect's target or else the body."""
        with closing(HTTPConnection(self.address, HTTPS if tls else HTTP, timeout=10)) as connection:
            if tls:
                connection.connect()
                context = ssl.create_default_context(cafile=self.certificate)
                connection.sock = context.wrap_socket(connection.sock, server_hostname=f"{name}.test")
            connection.request("GET", path, headers={"Host": f"{name}.test", **headers})
            answer = connection.getresponse()
            return answer.status, answer.getheader("Location") or answer.read().decode()

    def reaches_pod(self, name: str, path: str = "/hostname", tls: bool = False, **headers: str) -> bool:
        status, body = self.get(name, path, tls, **headers)
        return status == 200 and body.startswith("shop-")


def soon(condition: Callable[[], bool]) -> None:
    """Wait until it holds repeatedly, because each replica of Traefik watches the API on its own."""
    deadline = time.monotonic() + 30
    while time.monotonic() < deadline:
        with suppress(OSError):
            if all(condition() for __ in range(10)):
                return
        time.sleep(0.5)
    assert condition()


def install(cluster: Cluster, *entries: object) -> PlaybookRun:
    run = cluster.run(playbook="install_addons", extra={"kubeops_extra_addons": entries})
    assert run.rc == 0, run.tail()
    return run


def traefik(**values: object) -> dict[str, Any]:
    """The recipe's entry, adapted to the lab."""
    lab = {
        "image": {"tag": bundled_tag()},
        "global": {"checkNewVersion": False},
        "service": {"spec": {"type": "NodePort"}},
        "ports": {"web": {"nodePort": HTTP}, "websecure": {"nodePort": HTTPS}},
    }
    entry = {key: value for key, value in TRAEFIK.items() if key != "repository"}
    return {**entry, "chart": "bundle:traefik", "values": merged(TRAEFIK["values"], merged(lab, values))}


def ingress(name: str, annotations: dict[str, str], path: str = "/", **spec: object) -> dict[str, Any]:
    backend = {"service": {"name": "shop", "port": {"number": 8080}}}
    paths = [{"path": path, "pathType": "ImplementationSpecific", "backend": backend}]
    prefixed = {f"nginx.ingress.kubernetes.io/{key}": value for key, value in annotations.items()}
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": {"name": name, "annotations": prefixed},
        "spec": {"ingressClassName": "nginx", "rules": [{"host": f"{name}.test", "http": {"paths": paths}}], **spec},
    }


def application(client_address: str, certificate: Path, key: Path) -> list[dict[str, Any]]:
    def core(kind: str, name: str, **fields: object) -> dict[str, Any]:
        return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **fields}

    hashed = base64.b64encode(hashlib.sha1(PASSWORD).digest()).decode()
    return [
        yaml.safe_load(deployment("shop")),
        core("Service", "shop", spec={"selector": {"app": "shop"}, "ports": [{"port": 8080}]}),
        core("Secret", "shop-users", stringData={"auth": "user:{SHA}" + hashed}),
        core("Secret", "shop-tls", stringData={"tls.crt": certificate.read_text(), "tls.key": key.read_text()}),
        ingress("rewrite", {"use-regex": "true", "rewrite-target": "/$2"}, "/shop(/|$)(.*)"),
        ingress("secure", {}, tls=[{"hosts": ["secure.test"], "secretName": "shop-tls"}]),
        ingress("login", LOGIN),
        ingress("classless", LOGIN, ingressClassName=None),
        ingress("allowed", {"whitelist-source-range": f"{client_address}/32"}),
        ingress("not-allowed", {"whitelist-source-range": "127.0.0.1/32"}),
        ingress("denylist", {"denylist-source-range": f"{client_address}/32"}),
        ingress("snippet", {"configuration-snippet": "add_header X-Shop yes;"}),
        ingress("plain", {}),
    ]


def self_signed(directory: Path) -> tuple[Path, Path]:
    certificate, key = directory / "tls.crt", directory / "tls.key"
    request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=secure.test -addext subjectAltName=DNS:secure.test"
    subprocess.run([*request.split(), "-out", certificate, "-keyout", key], check=True, capture_output=True)
    return certificate, key


@pytest.fixture(scope="module")
def client(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Client]:
    certificate, key = self_signed(tmp_path_factory.mktemp("traefik"))
    with socket.create_connection((cluster.address("cp1"), 6443), timeout=10) as connection:
        items = application(connection.getsockname()[0], certificate, key)
    manifest = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    try:
        install(cluster, INGRESS_CLASS, traefik())
        cluster.kubectl("cp1", f"create -f - <<'END'\n{manifest}\nEND")
        node = cluster.kubectl("cp1", "-n traefik get pods -o 'jsonpath={.items[0].status.hostIP}'")
        made = Client(node, certificate)
        soon(lambda: made.reaches_pod("plain"))
        yield made
    finally:
        cluster.kubectl("cp1", f"delete --ignore-not-found -f - <<'END'\n{manifest}\nEND")
        install(cluster, *({**entry, "state": "absent"} for entry in (INGRESS_CLASS, traefik())))
        kept = [name for name in cluster.kubectl("cp1", "get crd -o name").split() if name.endswith(".traefik.io")]
        cluster.kubectl("cp1", f"delete --ignore-not-found namespace/traefik {' '.join(kept)}")


def test_a_path_is_rewritten(client: Client) -> None:
    assert client.reaches_pod("rewrite", "/shop/hostname")
    assert client.get("rewrite")[0] == 404


def test_http_redirects_to_https_with_the_certificate_of_the_ingress(client: Client) -> None:
    assert client.get("secure") == (308, "https://secure.test/hostname")
    assert client.reaches_pod("secure", tls=True)


def test_a_login_is_required(client: Client) -> None:
    assert client.get("login")[0] == 401
    assert client.reaches_pod("login", Authorization=f"Basic {base64.b64encode(b'user:' + PASSWORD).decode()}")


def test_an_allowlist_sees_the_address_of_the_client(client: Client) -> None:
    assert client.reaches_pod("allowed")
    assert client.get("not-allowed")[0] == 403


@pytest.mark.parametrize(("name", "status"), [("classless", 404), ("snippet", 404), ("denylist", 200)])
def test_the_differences_in_the_manual_hold(client: Client, name: str, status: int) -> None:
    assert client.get(name)[0] == status


def test_a_second_run_only_restores_a_deleted_ingress_class(cluster: Cluster, client: Client) -> None:
    cluster.kubectl("cp1", "delete ingressclass nginx")
    soon(lambda: client.get("plain")[0] == 404)
    ((task, __),) = install(cluster, INGRESS_CLASS, traefik()).changed_tasks
    assert INGRESS_CLASS["name"] in task
    soon(lambda: client.reaches_pod("plain"))


@pytest.mark.usefixtures("client")
def test_the_address_is_published_only_in_the_last_step(cluster: Cluster) -> None:
    published = "get ingress plain -o 'jsonpath={.status.loadBalancer.ingress[*].ip}'"
    assert not cluster.kubectl("cp1", published)
    install(cluster, traefik(providers={"kubernetesIngressNGINX": {"publishService": {"enabled": True}}}))
    address = cluster.kubectl("cp1", "-n traefik get service traefik -o 'jsonpath={.spec.clusterIP}'")
    cluster.kubectl("cp1", f"wait ingress/plain '--for=jsonpath={{.status.loadBalancer.ingress[0].ip}}={address}'")
