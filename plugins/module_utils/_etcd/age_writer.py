# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Encrypts for age's X25519 recipients with `cryptography`, on nodes without the binary.

The format is https://c2sp.org/age. age_reader.py decrypts it.
"""

from __future__ import annotations

import base64
import hmac
import io
import os
import re
from collections.abc import Sequence
from itertools import count
from typing import IO

from .._core import files
from .._core.errors import Refusal
from . import bech32

CHUNK = 64 * 1024
FIX = "install the package age; without a package mirror, copy the binary from its release to /usr/local/bin"
X25519 = b"age-encryption.org/v1/X25519"
BEGIN, END = "-----BEGIN AGE ENCRYPTED FILE-----", "-----END AGE ENCRYPTED FILE-----"


def recipients(path: str) -> list[bytes]:
    """Return the public keys in a recipients file. Raises Refusal unless this node can encrypt for all of them."""
    lines = [line.strip() for line in (files.read_text(path) or "").splitlines()]
    keys = [bech32.decoded("age", line) for line in lines if line and not line.startswith("#")]
    if not keys or not all(keys):
        raise _needs_age(f"without it, every recipient in {path} must be a valid key from age-keygen")
    try:
        armored(b"", keys)
    except Exception as error:  # the library is missing or too old, or FIPS mode forbids its algorithms
        raise _needs_age(f"python3-cryptography cannot replace it: {error}") from error
    return keys


def encrypt(source: IO[bytes], target: IO[bytes], keys: Sequence[bytes]) -> None:
    """Write an age file. The source must be buffered, so that only its last read is short."""
    file_key, nonce = os.urandom(16), os.urandom(16)
    header = b"age-encryption.org/v1\n" + b"".join(_stanza(file_key, key) for key in keys) + b"---"
    signature = hmac.digest(derived(file_key, b"", b"header"), header, "sha256")
    target.write(b"%s %s\n%s" % (header, _unpadded(signature), nonce))
    payload_key, chunk = derived(file_key, nonce, b"payload"), source.read(CHUNK)
    for number in count():
        following = source.read(CHUNK)
        target.write(_sealed(payload_key, number.to_bytes(11, "big") + (b"\0" if following else b"\1"), chunk))
        if not following:
            return
        chunk = following


def armored(data: bytes, keys: Sequence[bytes]) -> str:
    """Return an age file as text."""
    target = io.BytesIO()
    encrypt(io.BytesIO(data), target, keys)
    lines = re.findall(".{1,64}", base64.b64encode(target.getvalue()).decode("ascii"))
    return "\n".join([BEGIN, *lines, END, ""])


def _needs_age(seen: str) -> Refusal:
    return Refusal("age is not installed on this node", seen, FIX, rule="packing_program")


def _stanza(file_key: bytes, recipient: bytes) -> bytes:
    # Imported on demand: most users of this package neither need the library nor should wait for it.
    from cryptography.hazmat.primitives import serialization  # noqa: PLC0415
    from cryptography.hazmat.primitives.asymmetric import x25519  # noqa: PLC0415

    ephemeral = x25519.X25519PrivateKey.generate()
    share = ephemeral.public_key().public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw)
    secret = ephemeral.exchange(x25519.X25519PublicKey.from_public_bytes(recipient))
    wrapped = _sealed(derived(secret, share + recipient, X25519), bytes(12), file_key)
    return b"-> X25519 %s\n%s\n" % (_unpadded(share), _unpadded(wrapped))


def _sealed(key: bytes, nonce: bytes, data: bytes) -> bytes:
    from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305  # noqa: PLC0415 - as in _stanza

    return ChaCha20Poly1305(key).encrypt(nonce, data, None)


def derived(secret: bytes, salt: bytes, purpose: bytes) -> bytes:
    """32 bytes of HKDF-SHA-256 (RFC 5869)."""
    return hmac.digest(hmac.digest(salt, secret, "sha256"), purpose + b"\1", "sha256")


def _unpadded(data: bytes) -> bytes:
    return base64.b64encode(data).rstrip(b"=")
