# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generates age's X25519 identities, and decrypts with them, using `cryptography`. See https://c2sp.org/age."""

from __future__ import annotations

import base64
import hmac
import io
import os
import re
from collections.abc import Sequence
from itertools import count
from typing import IO, Any

from .._core.errors import KubeopsError
from . import bech32
from .age_writer import BEGIN, CHUNK, END, X25519, derived

_PREFIX = "age-secret-key-"
_VERSION = b"age-encryption.org/v1\n"
_TAG = 16
_LONGEST_LINE = 4096


def generate() -> str:
    """Return a new identity."""
    return bech32.encoded(_PREFIX, os.urandom(32)).upper()


def identities(text: str) -> list[str]:
    """Return the valid identities in a file's text."""
    return [key for key in re.findall("AGE-SECRET-KEY-1[0-9A-Z]+", text) if bech32.decoded(_PREFIX, key.lower())]


def recipient(identity: str) -> str:
    """Return an identity's public key."""
    return bech32.encoded("age", _public(identity))


def opens(source: IO[bytes], keys: Sequence[str]) -> bool:
    """Whether this is an age file for one of these identities. Reads only the header of a binary file."""
    try:
        _file_key(_binary(source), keys)
    except (KubeopsError, ValueError):
        return False
    return True


def decrypt(source: IO[bytes], target: IO[bytes], keys: Sequence[str]) -> None:
    """Write the plain text. The source must be buffered. Raises KubeopsError; the target is then incomplete."""
    try:
        source = _binary(source)
        key = derived(_file_key(source, keys), source.read(16), b"payload")
    except ValueError as error:
        raise _unreadable("it has no valid age header") from error
    chunk = source.read(CHUNK + _TAG)
    for number in count():
        following = source.read(CHUNK + _TAG)
        plain = _opened(key, number.to_bytes(11, "big") + (b"\0" if following else b"\1"), chunk)
        if plain is None:
            raise _unreadable("it is truncated or corrupt")
        target.write(plain)
        if not following:
            return
        chunk = following


def _unreadable(seen: str, fix: str = "use another backup") -> KubeopsError:
    return KubeopsError("the backup cannot be decrypted", seen, fix)


def _binary(source: IO[bytes]) -> IO[bytes]:
    armored = source.read(len(BEGIN)) == BEGIN.encode()
    if armored:
        return io.BytesIO(base64.b64decode(source.read().partition(END.encode())[0]))
    source.seek(0)
    return source


def _file_key(source: IO[bytes], keys: Sequence[str]) -> bytes:
    """Read the header, and check its MAC. Raises ValueError if it is malformed."""
    lines = [source.readline(_LONGEST_LINE)]
    while lines[0] == _VERSION and lines[-1].endswith(b"\n") and not lines[-1].startswith(b"--- "):
        lines.append(source.readline(_LONGEST_LINE))
    if not lines[-1].startswith(b"--- "):
        raise ValueError
    header = b"".join(lines[:-1]) + b"---"
    stanzas = re.findall(rb"^-> X25519 (\S+)\n(\S+)$", header, re.MULTILINE)
    tried = (_unwrapped(key, _padded(share), _padded(wrapped)) for share, wrapped in stanzas for key in keys)
    file_key = next(filter(None, tried), None)
    if file_key is None:
        raise _unreadable("no identity matched any of the recipients", "use the private key of one of its recipients")
    if not hmac.compare_digest(
        hmac.digest(derived(file_key, b"", b"header"), header, "sha256"), _padded(lines[-1][4:])
    ):
        raise ValueError
    return file_key


def _unwrapped(identity: str, share: bytes, wrapped: bytes) -> bytes | None:
    from cryptography.hazmat.primitives.asymmetric import x25519  # noqa: PLC0415 - as in age_writer

    secret = _private(identity).exchange(x25519.X25519PublicKey.from_public_bytes(share))
    return _opened(derived(secret, share + _public(identity), X25519), bytes(12), wrapped)


def _private(identity: str) -> Any:
    from cryptography.hazmat.primitives.asymmetric import x25519  # noqa: PLC0415 - as in age_writer

    return x25519.X25519PrivateKey.from_private_bytes(bech32.decoded(_PREFIX, identity.lower()))


def _public(identity: str) -> bytes:
    from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat  # noqa: PLC0415 - as in age_writer

    return bytes(_private(identity).public_key().public_bytes(Encoding.Raw, PublicFormat.Raw))


def _opened(key: bytes, nonce: bytes, data: bytes) -> bytes | None:
    from cryptography.exceptions import InvalidTag  # noqa: PLC0415 - as in age_writer
    from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305  # noqa: PLC0415 - as in age_writer

    try:
        return ChaCha20Poly1305(key).decrypt(nonce, data, None)
    except InvalidTag:
        return None


def _padded(text: bytes) -> bytes:
    return base64.b64decode(text.strip() + b"==")
