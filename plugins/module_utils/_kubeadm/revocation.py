# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Revokes the credentials with which a node has joined."""

from __future__ import annotations

from typing import Any

from .._kube.api import ApiClient, object_path

NAMESPACE = "kube-system"
CERTIFICATES = object_path("secrets", "kubeadm-certs", NAMESPACE)


def revoke(api: ApiClient, token_id: str, certificates: bool, owner: str = "") -> bool:
    """Delete the token, and the uploaded certificates with the token that limits their life.

    owner: that token's name. There is only one kubeadm-certs Secret, and the next control plane may use it by now.
    """
    gone = api.delete(object_path("secrets", f"bootstrap-token-{token_id}", NAMESPACE))
    if certificates:
        gone = _revoke_certificates(api, owner) or gone
    return gone


def _revoke_certificates(api: ApiClient, owner: str) -> bool:
    secret = api.get(CERTIFICATES)
    tokens = [owner] if owner else owners(secret)
    # The next control plane may replace them at any moment, even after this read.
    ours = not owner or owner in owners(secret)
    gone = [api.delete_unchanged(CERTIFICATES, secret)] if secret and ours else []
    gone += [api.delete(object_path("secrets", name, NAMESPACE)) for name in tokens]
    return any(gone)


def owners(secret: dict[str, Any] | None) -> list[str]:
    """The tokens that limit the life of the uploaded certificates."""
    return [owner["name"] for owner in secret["metadata"].get("ownerReferences", [])] if secret else []
