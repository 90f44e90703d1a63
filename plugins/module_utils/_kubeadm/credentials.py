# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Creates short-lived join credentials for one node, on a healthy control plane."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from typing import Any
from urllib.parse import urlsplit

from .._core import clock, files, paths
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._etcd import quorum
from .._etcd.gateway import Gateway
from .._etcd.model import Member
from .._kube.api import ApiClient, object_path
from . import ca_hash, command, config, own_etcd, stored_configuration
from .revocation import CERTIFICATES, NAMESPACE, owners

SIGNING_SECONDS = 10.0
TOKEN = re.compile(r"^[a-z0-9]{6}\.[a-z0-9]{16}$")
JOINERS = "system:bootstrappers:kubeadm:default-node-token"
DESCRIPTION = "kubeops.cluster: one node joins"
UPLOAD_TIMEOUT = 120.0


def version(api: ApiClient) -> str:
    """Return the version of this control plane's API server."""
    return str((api.get("/version") or {}).get("gitVersion", ""))


def grant_token(api: ApiClient, token: str, expires: datetime) -> None:
    """Create the bootstrap token.

    Format: https://kubernetes.io/docs/reference/access-authn-authz/bootstrap-tokens/
    """
    if not TOKEN.match(token):
        raise KubeopsError("the bootstrap token is malformed", fix="use the format [a-z0-9]{6}.[a-z0-9]{16}")
    token_id, _dot, secret = token.partition(".")
    body = {
        "metadata": {"name": f"bootstrap-token-{token_id}", "namespace": NAMESPACE},
        "type": "bootstrap.kubernetes.io/token",
        "stringData": {
            "token-id": token_id,
            "token-secret": secret,
            "description": DESCRIPTION,
            "expiration": f"{expires:%Y-%m-%dT%H:%M:%SZ}",
            "usage-bootstrap-authentication": "true",
            "usage-bootstrap-signing": "true",
            "auth-extra-groups": JOINERS,
        },
    }
    try:
        api.create(object_path("secrets", "", NAMESPACE), body)
    except KubeopsError:
        # The name is random, so an existing Secret is ours: the API server created it but responded too late.
        if api.get(object_path("secrets", f"bootstrap-token-{token_id}", NAMESPACE)) is None:
            raise


def await_signature(api: ApiClient, token: str) -> None:
    """Wait a moment until the controller manager has signed cluster-info for the token; a new one starts late.

    kubeadm join waits for that too, but looks only every five seconds (cmd/kubeadm/app/discovery/token/token.go). It
    also reports a signature that never comes.
    """
    path, key = object_path("configmaps", "cluster-info", "kube-public"), f"jws-kubeconfig-{token.partition('.')[0]}"
    with suppress(KubeopsError):
        clock.watch(
            lambda: api.get(path), lambda found: not found or key in found.get("data", {}), SIGNING_SECONDS, 0.2
        )


def expiry(now: datetime, minutes: int) -> datetime:
    """Return when a token created now expires."""
    return now + timedelta(minutes=minutes)


def upload_certificates(runner: Runner, api: ApiClient, certificate_key: str) -> str:
    """Store the control plane certificates in the cluster, encrypted with the key; return the name of their owner.

    The owner is a token that kubeadm creates to limit their lifetime (cmd/kubeadm/app/phases/copycerts/copycerts.go).
    """
    local = urlsplit(api.url)
    document = config.upload_certs_document(certificate_key, local.hostname or "", local.port or 443)
    text = config.dump([document]) + "---\n" + stored_configuration.read(api)
    with command.config_file(text) as path:
        command.run(
            runner,
            ["init", "phase", "upload-certs", "--upload-certs", "--skip-certificate-key-print", "--config", path],
            UPLOAD_TIMEOUT,
        )
    return next(iter(owners(api.get(CERTIFICATES))), "")


def hashes() -> list[str]:
    """Return the CA hashes a joining node pins."""
    return ca_hash.ca_cert_hashes(files.read_text(paths.CA_CERT) or "")


def forget(api: ApiClient, etcd: Gateway | None, name: str, address: str) -> list[str]:
    """Remove a node's etcd member and Node object, and say what was removed.

    Raises Refusal, before anything is removed, when the members that remain would
    have no quorum.
    """
    removed = []
    members = etcd.members_with_health() if etcd else []
    member = quorum.find(members, name, address)
    if etcd and member:
        own_etcd.require_removable(members, member)
        etcd.remove(member.id)
        removed.append(f"etcd member {member.name or member.id}")
    if api.delete(object_path("nodes", name)):
        removed.append(f"Node {name}")
    return removed


def forget_as_asked(api: ApiClient, etcd: Gateway | None, node: config.Node, what: str) -> list[str]:
    """Remove nothing, the Node object, or also the etcd member; or only mark the Node as not Ready."""
    if what == "nothing":
        return []
    if what == "readiness":
        return _forget_readiness(api, node.name)
    return forget(api, etcd if what == "member" else None, node.name, node.address)


def _forget_readiness(api: ApiClient, name: str) -> list[str]:
    """Mark a node with a stopped kubelet as the node controller would 50 s later; its pods stay."""
    now = f"{clock.now():%Y-%m-%dT%H:%M:%SZ}"
    ready = {
        "type": "Ready",
        "status": "Unknown",
        "reason": "JoinsAgain",
        "message": "the kubelet was stopped so that the node can rejoin the cluster",
        "lastHeartbeatTime": now,
        "lastTransitionTime": now,
    }
    path = f"{object_path('nodes', name)}/status"
    return [f"readiness of Node {name}"] if api.patch(path, {"status": {"conditions": [ready]}}) else []


def known(api: ApiClient, members: Sequence[Member], name: str, address: str) -> dict[str, Any]:
    """Return what the cluster knows of a node: its Node object and its etcd member."""
    member = quorum.find(members, name, address)
    return {
        "node": api.get(object_path("nodes", name)) is not None,
        "etcd_member": member is not None,
        "etcd_voter": member is not None and not member.is_learner,
    }
