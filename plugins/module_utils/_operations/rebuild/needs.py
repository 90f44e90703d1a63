# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether a set of key files can rebuild a cluster (pure). A backup and a rebuild apply the same rules."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ..._core import paths
from ..._etcd import envelope, identity
from ..._etcd.sealed import Files
from ..._kubeadm import backup_traits, encryption

SHARED = tuple(
    f"{paths.PKI}/{name}"
    for name in ("ca.crt", "ca.key", "sa.key", "sa.pub", "front-proxy-ca.crt", "front-proxy-ca.key")
)
# kubeadm and the role etcd create a new etcd CA if there is none. Only other clients of etcd would notice.
STACKED_CA = (paths.ETCD_CA, f"{paths.PKI}/etcd/ca.key")
EXTERNAL_CA = (f"{paths.ETCD_ROLE_PKI}/ca.crt", f"{paths.ETCD_ROLE_PKI}/ca.key")


def summary(found: Files) -> dict[str, Any]:
    """What may be known about a control plane node's files without the private key."""
    return {
        "kubernetes_cas": list(identity.fingerprints((found.get(paths.CA_CERT) or "").encode())),
        "encryption_keys": backup_traits.encryption_keys(found),
        "traits": backup_traits.of_keys(found),
        "absent": [path for path in SHARED if not found.get(path)],
    }


def missing(has: Mapping[str, Any], configuration: str, cas: Collection[str], used: Collection[str]) -> Iterator[str]:
    """Why the files of a summary cannot rebuild a cluster. The rest is from its data; used: the keys of its Secrets."""
    if has["absent"]:
        yield f"it lacks {', '.join(has['absent'])}"
    if not configuration:
        yield "the ConfigMap kubeadm-config is missing or encrypted"
    elif used and encryption.FLAG not in configuration:
        yield f"Secrets are encrypted, but the ConfigMap kubeadm-config lacks --{encryption.FLAG}"
    if cas and has["kubernetes_cas"] and not {*cas} & {*has["kubernetes_cas"]}:
        yield "the keys belong to another CA than the data"
    for key in used:
        if key.partition(":")[0] in envelope.LOCAL_PROVIDERS and key not in has["encryption_keys"]:
            yield f"it lacks the encryption key {key}"
