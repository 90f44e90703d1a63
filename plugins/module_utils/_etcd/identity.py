# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identifies the Kubernetes cluster that an etcd database belongs to (pure).

The UID of the kube-system namespace identifies one instance of a cluster. The CA outlives it: an API server that starts
on an empty etcd creates a new kube-system under the same CA.
"""

from __future__ import annotations

import hashlib
import re
from base64 import b64decode
from dataclasses import dataclass

# A key and the value searched for after it must fit into this many bytes.
WINDOW = 16 * 1024
_UUID = re.compile(rb"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_PEM = re.compile(rb"-----BEGIN CERTIFICATE-----\n([A-Za-z0-9+/=\n]+)-----END CERTIFICATE-----")


def _field(key: bytes) -> bytes:
    """The key as a field of etcd's KeyValue, followed by the tag of the next field."""
    return b"\x0a" + bytes([len(key)]) + key + b"\x10"


NAMESPACE_KEY = b"/registry/namespaces/kube-system"
_NAMESPACE = _field(NAMESPACE_KEY)
_ROOT_CA = _field(b"/registry/configmaps/kube-system/kube-root-ca.crt")


@dataclass
class Search:
    """Scans a database chunk by chunk.

    Attributes:
        uid: UID of the kube-system namespace; empty if it was not found.
        cas: SHA-256 of the CA certificates (DER) in the kube-root-ca.crt ConfigMap.
    """

    uid: str = ""
    cas: tuple[str, ...] = ()
    _tail: bytes = b""

    def feed(self, piece: bytes) -> None:
        """Scan the next chunk."""
        if self.uid and self.cas:
            return
        window = self._tail + piece
        self.uid = self.uid or uid_of(_behind(window, _NAMESPACE))
        self.cas = self.cas or fingerprints(_behind(window, _ROOT_CA))
        self._tail = window[-WINDOW:]


def fingerprints(pem: bytes) -> tuple[str, ...]:
    """SHA-256 of every certificate in PEM text."""
    return tuple(hashlib.sha256(b64decode(body)).hexdigest() for body in _PEM.findall(pem))


def is_same(expected_uid: str, expected_cas: tuple[str, ...], uid: str, cas: tuple[str, ...]) -> bool:
    """Return whether this is the expected cluster. Without expectations, any cluster matches."""
    if not expected_uid and not expected_cas:
        return True
    return bool(expected_uid and uid == expected_uid) or bool(set(expected_cas) & set(cas))


def uid_of(stored: bytes) -> str:
    """The UID of an object as etcd stores it; empty if it is encrypted."""
    match = _UUID.search(stored[:2048])
    return match[0].decode("ascii") if match else ""


def _behind(window: bytes, field: bytes) -> bytes:
    at = window.find(field)
    return window[at : at + WINDOW] if at >= 0 else b""
