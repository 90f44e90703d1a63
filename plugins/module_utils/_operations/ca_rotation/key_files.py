# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes the files of the service account key."""

from __future__ import annotations

import base64
import hashlib
import re
from datetime import datetime

from ..._core import clock, files, paths
from ..._core.plan import Step
from ..._kube import api, static_pod
from ..._pki import certificate_files, issue, load, pem
from . import key_plan
from .model import KEY_PLACE, SigningKey

# In the line before a public key. Go's PEM decoder skips it, and kubeadm copies it to control planes that join.
CREATED = "Created by rotate_ca at "
_CREATED = re.compile(rf"^{CREATED}(\d{{4}}-\d\d-\d\dT[\d:.]+\+00:00)$", re.MULTILINE)
_FLAGS = {
    "service-account-key-file": KEY_PLACE.cert,
    "service-account-signing-key-file": KEY_PLACE.key,
    "service-account-signing-endpoint": "",
}


def observe(incoming: str = "") -> SigningKey:
    """Read this node's keys. incoming: PEM of the new public key, for a node that does not store it."""
    public = files.read_text(KEY_PLACE.cert) or ""
    trusted, created = _public_ids(public), _CREATED.search(public)
    return SigningKey(
        trusted=trusted,
        signing=_private_id(KEY_PLACE.key),
        incoming=next(iter(_public_ids(files.read_text(KEY_PLACE.next_cert) or incoming)), ""),
        next_key=_private_id(KEY_PLACE.next_key),
        created=datetime.fromisoformat(created[1]) if created and len(trusted) == 1 else None,
        flags=other_flags(files.read_text(api.API_SERVER_MANIFEST) or ""),
    )


def other_flags(manifest: str) -> tuple[str, ...]:
    """Return the API server's flags that name other keys than kubeadm's (pure)."""
    arguments = static_pod.parse(manifest).arguments
    return tuple(
        f"--{name}={value}"
        for name, path in _FLAGS.items()
        for value in arguments.get(name, ())
        if value.replace(f"{paths.KUBESPRAY_PKI}/", f"{paths.PKI}/") != path
    )


def generate() -> tuple[bytes, bytes]:
    """Return a new public and private key. They have the old type: kubeadm rejects a mix of RSA and ECDSA."""
    old = load.private_key(files.read_bytes(KEY_PLACE.key) or b"")
    kind = f"ecdsa-p{old.key_bits}" if old.key_type == "ECDSA" else f"rsa-{old.key_bits}"
    private = issue.make_key(kind if kind in issue.KEY_TYPES else "rsa-2048")
    public = pem.written([("PUBLIC KEY", load.private_key(private).public_key)])
    return f"{CREATED}{clock.now().isoformat()}\n".encode() + public, private


def write(step: Step) -> None:
    """Carry out a step of key_plan. Each replaces one file."""
    source = KEY_PLACE.next_key if step.action == key_plan.SWITCH else KEY_PLACE.next_cert
    kept = (files.read_bytes(step.target) or b"").rstrip() + b"\n" if step.action == key_plan.ADD else b""
    # kubeadm gives the public key this mode too.
    files.write_atomic(step.target, kept + (files.read_bytes(source) or b""), certificate_files.KEY_MODE, backup=True)


def _public_ids(text: str) -> tuple[str, ...]:
    return tuple(dict.fromkeys(_id(key.public_key) for key in load.public_keys(text.encode()))) if text else ()


def _private_id(path: str) -> str:
    key = files.read_bytes(path)
    return _id(load.private_key(key).public_key) if key else ""


def _id(public_key: bytes) -> str:
    """As keyIDFromPublicKey in pkg/serviceaccount/jwt.go."""
    return base64.urlsafe_b64encode(hashlib.sha256(public_key).digest()).decode("ascii").rstrip("=")
