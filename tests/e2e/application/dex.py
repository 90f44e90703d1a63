# SPDX-License-Identifier: GPL-3.0-or-later
"""Dex as the cluster's identity provider, at its own load balancer address."""

from __future__ import annotations

import json
import re
import ssl
from typing import Any
from urllib.parse import urlencode
from urllib.request import HTTPSHandler, ProxyHandler, build_opener

import yaml

from tests.docker_registry import PASSWORD
from tests.e2e.cluster import REPO
from tests.package_repository import Certificate

from .site import Site

USER = "operator@example.com"
# Dex requires a cost of 10, which would slow the registry down.
BCRYPT = "$2b$10$kubeopslabregistrysaleptM3rJB1Zd/hV1CzNRU/LufeWVbfQ/."
CLIENT = {"id": "kubernetes", "name": "kubernetes", "public": True}


def _certificate(site: Site) -> Certificate:
    certificate = Certificate(site.directory, site.lab_address(201))
    if not certificate.file.exists():
        certificate.context()
    return certificate


def _issuer(site: Site) -> str:
    return f"https://{_certificate(site).address}:5554"


def api_server_files(site: Site) -> dict[str, Any]:
    """The manual's authentication configuration, for this issuer."""
    page = (REPO / "docs/api_server_and_cloud.md").read_text()
    printed = yaml.safe_load(re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)[0])
    config = printed["kubeops_api_server_files"]["authentication-config"]
    config["jwt"][0]["issuer"].update(url=_issuer(site), certificateAuthority=_certificate(site).file.read_text())
    return {"authentication-config": config}


def addons(site: Site) -> list[dict[str, Any]]:
    certificate = _certificate(site)
    pair = {"tls.crt": certificate.file.read_text(), "tls.key": certificate.file.with_suffix(".key").read_text()}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "dex-tls", "namespace": "default"}}
    pool = {"apiVersion": "metallb.io/v1beta1", "kind": "IPAddressPool"}
    pool_fields = {
        "metadata": {"name": "dex", "namespace": "metallb-system"},
        "spec": {"addresses": [f"{certificate.address}/32"]},
    }
    config = {
        "issuer": _issuer(site),
        "storage": {"type": "memory"},
        "web": {"tlsCert": "/tls/tls.crt", "tlsKey": "/tls/tls.key"},
        "oauth2": {"passwordConnector": "local"},
        "enablePasswordDB": True,
        "staticClients": [CLIENT],
        "staticPasswords": [{"email": USER, "username": "operator", "userID": "1", "hash": BCRYPT}],
    }
    values = {
        "config": config,
        "https": {"enabled": True},
        "service": {"type": "LoadBalancer"},
        "volumes": [{"name": "tls", "secret": {"secretName": "dex-tls"}}],
        "volumeMounts": [{"name": "tls", "mountPath": "/tls"}],
    }
    chart = {"chart": "dex", "repository": "https://charts.dexidp.io", "version": "0.24.0"}
    return [
        {"name": "dex-address", "objects": [{**secret, "stringData": pair}, {**pool, **pool_fields}]},
        {"name": "dex", "namespace": "default", **chart, "values": values},
    ]


def log_in(site: Site) -> str:
    """Return an ID token."""
    form = {"grant_type": "password", "username": USER, "password": PASSWORD, "scope": "openid email"}
    https = HTTPSHandler(context=ssl.create_default_context(cafile=_certificate(site).file))
    data = urlencode({**form, "client_id": CLIENT["id"]}).encode()
    with build_opener(ProxyHandler({}), https).open(f"{_issuer(site)}/token", data, timeout=10) as answer:
        return str(json.load(answer)["id_token"])
