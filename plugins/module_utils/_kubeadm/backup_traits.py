# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a rebuild takes from a backup, and an operation can change later: keys, version and endpoint.

Traits are not secret. A manifest has them in plain text, so that they can be compared without the backup's key.
"""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any

from .._core import files, paths, simple_yaml
from .._core.errors import KubeopsError
from .._etcd import envelope
from .._etcd.sealed import Files
from .._kube import api
from .._pki import pem
from . import cluster_configuration, component_files, stored_configuration

SA, ENCRYPTION = "sa", "encryption"
PUBLIC = {
    "ca": paths.CA_CERT,
    "etcd-ca": paths.ETCD_CA,
    "front-proxy-ca": f"{paths.PKI}/front-proxy-ca.crt",
    SA: f"{paths.PKI}/sa.pub",
}
TITLES = {
    "ca": "cluster CA",
    "etcd-ca": "etcd CA",
    "front-proxy-ca": "front proxy CA",
    SA: "service account key",
    ENCRYPTION: "encryption key",
    "version": "Kubernetes version",
    "endpoint": "endpoint",
}

Traits = Mapping[str, Sequence[str]]


def observe() -> Traits:
    """The cluster's traits; empty unless this is a control plane node. Without the API, only those of the keys."""
    if not files.read_bytes(api.API_SERVER_MANIFEST):
        return {}
    public = {path: files.read_text(path) for path in PUBLIC.values()}
    found = of_keys({**component_files.read(component_files.components()), **public})
    with suppress(KubeopsError), api.admin() as client:
        found.update(of_settings(stored_configuration.read(client)))
    return found


def of_keys(found: Files) -> dict[str, list[str]]:
    """The IDs of the trusted keys, and the name of the key that encrypts (pure)."""
    trusted = {name: _ids(found.get(path) or "") for name, path in PUBLIC.items()}
    return {**trusted, ENCRYPTION: encryption_keys(found)[:1]}


def of_settings(configuration: str) -> dict[str, list[str]]:
    """The traits in a ClusterConfiguration (pure)."""
    return {
        "version": [cluster_configuration.version(configuration)],
        "endpoint": [cluster_configuration.endpoint(configuration)],
    }


def changed(backup: Traits, nodes: Iterable[Traits]) -> list[str]:
    """The titles of the traits in which a node differs from a backup (pure)."""
    names = {name for node in nodes for name, now in node.items() if now and {*now} != {*backup.get(name, ())}}
    return [title for name, title in TITLES.items() if name in names]


def retired(backup: Traits, later: Traits) -> list[str]:
    """The titles of the backup's keys that the cluster has replaced later (pure)."""
    known = (name for name in (*PUBLIC, ENCRYPTION) if later.get(name))
    return [TITLES[name] for name in known if {*backup.get(name, ())} - {*later[name]}]


def key_id(sha256: bytes) -> str:
    """For a public key, this is the kid of its tokens (keyIDFromPublicKey in pkg/serviceaccount/jwt.go)."""
    return base64.urlsafe_b64encode(sha256).decode().rstrip("=")


def _ids(text: str) -> list[str]:
    public = (der for label, der in pem.blocks_for_go(text.encode()) if label in ("CERTIFICATE", "PUBLIC KEY"))
    return [key_id(hashlib.sha256(der).digest()) for der in public]


def encryption_keys(found: Files) -> list[str]:
    """The names of the encryption keys in these files, in their order (pure)."""
    configurations = [text for __, text in sorted(found.items()) if text and "EncryptionConfiguration" in text]
    return [name for text in configurations for name in _key_names(text)]


def _key_names(text: str) -> list[str]:
    """Unlike encryption.parse, this accepts the files of other tools, with any resources and providers."""
    try:
        document: Any = simple_yaml.parse(text.lstrip("\ufeff"))
        providers = [provider for entry in document["resources"] for provider in entry["providers"]]
        local = [
            (name, provider[name]) for provider in providers for name in envelope.LOCAL_PROVIDERS if name in provider
        ]
        return [f"{name}:{key['name']}" for name, provider in local for key in provider["keys"]]
    except (simple_yaml.NotRead, LookupError, TypeError):
        return []
