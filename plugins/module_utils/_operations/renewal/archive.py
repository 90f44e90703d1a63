# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a PKI backup may be restored on a control plane (pure)."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from ..._core import paths
from ..._core.errors import KubeopsError
from ..._pki import expected_certificates, issue, load
from ..._pki.model import Certificate, Unreadable
from .renewal import Found, embedded

# These keys are shared by all control planes, so an old one must not be restored on one of them.
SERVICE_ACCOUNTS = (f"{paths.PKI}/sa.key", f"{paths.PKI}/sa.pub")


def restorable(saved: Mapping[str, bytes], found: Sequence[Found], names: Sequence[str] = ()) -> dict[str, bytes]:
    """Return kubeadm's files in an archive."""
    known = targets(found, names)
    return {path: content for path, content in saved.items() if path in known}


def targets(found: Sequence[Found], names: Sequence[str] = ()) -> list[str]:
    """Return the paths of kubeadm's files: certificates, kubeconfigs, keys, CAs and service account keys.

    kubelet.conf is excluded: it belongs to the kubelet, and may embed a certificate that expired long ago.
    names: if not empty, only these certificates and their keys.
    """
    named = [leaf for leaf in found if leaf.entry.name in names or not names]
    known = {path for leaf in named for path in (leaf.entry.path, leaf.entry.key_path)}
    if not names:
        known |= {path for leaf in found for path in (leaf.ca_path, leaf.ca_key_path)} | {*SERVICE_ACCOUNTS}
    return sorted(known - {""})


def absent(saved: Mapping[str, bytes], found: Sequence[Found], names: Sequence[str]) -> list[str]:
    """Return a message for each of these names that the archive lacks."""
    paths = [leaf.entry.path for leaf in found if leaf.entry.name in names]
    return [f"{path} is not in the archive" for path in paths if path not in saved]


def unfit(
    saved: Mapping[str, bytes],
    changing: Collection[str],
    found: Sequence[Found],
    present: Mapping[str, bytes],
    node_name: str,
    now: datetime,
) -> list[str]:
    """Return all reasons why these files must not be restored.

    saved: contents by path. changing: the paths whose content differs on the node; the others are not checked.
    found: what the node has now; a CA that is missing or unreadable there forbids nothing.
    present: the service accounts' keys of the node, by path. node_name: empty where the node does not know it.
    """
    authorities = {leaf.ca_path: leaf.ca_cert for leaf in found if leaf.ca_path in saved}
    other = [
        f"{path}: the node's CA has changed since the backup"
        for path, present in authorities.items()
        if _known(present) and _known(present) != _known(saved[path])
    ]
    replaced = [
        f"{path}: the service account key has changed since the backup"
        for path, content in present.items()
        if saved.get(path, content) != content
    ]
    return [*other, *replaced, *_keyed(saved, changing, found)] + [
        f"{leaf.entry.path}: {why}"
        for leaf in found
        if leaf.entry.path in saved and {leaf.entry.path, leaf.entry.key_path}.intersection(changing)
        for why in _problems(leaf, saved, node_name, now)
    ]


def _keyed(saved: Mapping[str, bytes], changing: Collection[str], found: Sequence[Found]) -> list[str]:
    """CA keys that do not match their certificates."""
    pairs = {leaf.ca_key_path: leaf.ca_path for leaf in found if leaf.ca_key_path in saved and leaf.ca_path in saved}
    return [
        f"{key}: {why}"
        for key, path in pairs.items()
        if {key, path}.intersection(changing)
        for why in _not_a_pair(saved[key], saved[path])
    ]


def _not_a_pair(key: bytes, certificate: bytes) -> list[str]:
    try:
        return [] if issue.same_key(key, certificate) else ["the key does not match the CA certificate"]
    except KubeopsError as error:
        return [error.what]


def _problems(found: Found, saved: Mapping[str, bytes], node_name: str, now: datetime) -> list[str]:
    entry = found.entry
    pem, key = saved[entry.path], saved.get(entry.key_path)
    if entry.form == expected_certificates.KUBECONFIG:
        pem, defect = embedded(pem)
        key = pem
        if not pem:
            return [defect] if defect else []  # its user logs in by other means
    if key is None:
        return [f"{entry.key_path} is not in the archive"]
    try:
        certificates, mine = load.certificates(pem), issue.same_key(key, pem)
        signers = load.certificates(saved.get(found.ca_path) or found.ca_cert or b"")
    except KubeopsError as error:
        return [error.what]
    certificate = certificates[0]
    return [
        *([] if mine else ["its key belongs to another certificate"]),
        *([] if load.anchors(certificates, signers) else ["its CA did not sign it"]),
        *([] if certificate.not_after > now else [f"it expired at {certificate.not_after:%Y-%m-%d %H:%M} UTC"]),
        *_foreign(entry, certificate, node_name),
    ]


def _foreign(entry: expected_certificates.Entry, certificate: Certificate, node_name: str) -> list[str]:
    """A server or peer certificate must contain the node's name."""
    if (
        entry.use not in (expected_certificates.SERVER, expected_certificates.PEER)
        or not node_name
        or node_name in certificate.names
    ):
        return []
    return [f"it was issued for another node ({', '.join(certificate.names) or 'no names'}), not for {node_name}"]


def _known(pem: bytes | None) -> frozenset[str]:
    try:
        return frozenset(certificate.fingerprint for certificate in load.certificates(pem or b""))
    except Unreadable:
        return frozenset()
