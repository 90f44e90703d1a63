# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the fingerprints and expiry dates of OpenPGP public keys.

Nodes do not need gpg. Formats: RFC 4880 and RFC 9580. Signatures are not verified here; apt and rpm do that.
"""

from __future__ import annotations

import base64
import hashlib
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime, timezone

from ..._core import saved_text

ARMOR = re.compile(rb"-----BEGIN PGP PUBLIC KEY BLOCK-----\r?\n(.*?)-----END PGP PUBLIC KEY BLOCK-----", re.DOTALL)
SIGNATURE, PUBLIC_KEY = 2, 6
CREATED, KEY_EXPIRES, ISSUER, ISSUER_FINGERPRINT = 2, 9, 16, 33
# User ID certifications. A direct-key signature may have another purpose, such as naming a revocation key.
CERTIFICATIONS = (0x10, 0x11, 0x12, 0x13)
DIRECT = 0x1F


@dataclass(frozen=True)
class PublicKey:
    """A primary key. expires: None means never."""

    fingerprint: str
    expires: datetime | None

    def valid_at(self, moment: datetime) -> bool:
        """Whether the key is still valid at that time."""
        return self.expires is None or self.expires > moment

    def outlives(self, other: PublicKey) -> bool:
        """Whether this key expires later than the other."""
        return other.expires is not None and (self.expires is None or self.expires > other.expires)


def read(data: bytes) -> tuple[PublicKey, ...]:
    """The primary keys of an armored or binary file; raises ValueError if it has none."""
    try:
        found = tuple(_keys(_binary(data)))
    except (IndexError, OverflowError) as error:
        raise ValueError("the OpenPGP key is truncated") from error
    if not found:
        raise ValueError("this is not an OpenPGP public key")
    return found


def clean(data: bytes) -> bytes:
    """An armored key as plain UTF-8, or a binary key unchanged. Raises ValueError for text in another encoding."""
    is_text = b"-----BEGIN PGP " in data or saved_text.has_mark(data)
    return saved_text.read(data).encode() if is_text else data


def as_named(path: str, data: bytes) -> bytes:
    """Convert the keys to the format that apt expects for this file name. Other names need no conversion."""
    armored = bool(ARMOR.search(data))
    if path.endswith(".gpg") and armored:
        return _binary(data)
    if path.endswith(".asc") and not armored:
        text = base64.encodebytes(data)
        return b"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n" + text + b"-----END PGP PUBLIC KEY BLOCK-----\n"
    return data


def with_older_copies(data: bytes, others: Iterable[bytes]) -> bytes:
    """The keys in data, followed by those copies of them in other files that expire earlier. Unchanged without any.

    A renewed key may have only its new self-signature. sqv, which apt uses from Debian 13, then rejects what was signed
    before the renewal. gpgv takes the first copy, and rejects an expired one.
    """
    own = _copies(data)
    renewed = {key.fingerprint: key for key in read(data)}
    older = [
        copy
        for copy in dict.fromkeys(copy for other in others for copy in _copies(other))
        if copy not in own and (key := read(copy)[0]).fingerprint in renewed and renewed[key.fingerprint].outlives(key)
    ]
    return b"".join([*own, *older]) if older else data


def _copies(data: bytes) -> list[bytes]:
    """Each primary key with its packets, with uniform packet headers."""
    found: list[bytes] = []
    for tag, body in _packets(_binary(data)):
        if tag == PUBLIC_KEY:
            found.append(b"")
        if found:
            found[-1] += bytes((0xC0 | tag, 0xFF)) + len(body).to_bytes(4, "big") + body
    return found


def _binary(data: bytes) -> bytes:
    blocks = ARMOR.findall(data)
    return b"".join(map(_unarmored, blocks)) if blocks else data


def _unarmored(block: bytes) -> bytes:
    """The headers end with an empty line; the checksum at the end starts with "="."""
    lines = [line.strip() for line in block.splitlines()]
    body = lines[lines.index(b"") + 1 :] if b"" in lines else lines
    return base64.b64decode(b"".join(line for line in body if not line.startswith(b"=")))


def _keys(data: bytes) -> Iterator[PublicKey]:
    key = b""
    signatures: list[bytes] = []
    for tag, body in _packets(data):
        if tag == PUBLIC_KEY:
            if key:
                yield _key(key, signatures)
            key, signatures = body, []
        elif tag == SIGNATURE:
            signatures.append(body)
    if key:
        yield _key(key, signatures)


def _packets(data: bytes) -> Iterator[tuple[int, bytes]]:
    position = 0
    while position < len(data):
        head = data[position]
        if not head & 0x80:
            raise ValueError("this is not an OpenPGP public key")
        if head & 0x40:
            tag = head & 0x3F
            length, position = _length(data, position + 1)
        else:
            tag, size = head >> 2 & 0x0F, 1 << (head & 3)
            length, position = int.from_bytes(data[position + 1 : position + 1 + size], "big"), position + 1 + size
        if position + length > len(data):
            raise ValueError("the OpenPGP key is truncated")
        yield tag, data[position : position + length]
        position += length


def _length(data: bytes, position: int) -> tuple[int, int]:
    """Decode a length of one, two or five bytes; also return the offset after it."""
    first = data[position]
    if first < 192:
        return first, position + 1
    if first < 255:
        return (first - 192 << 8) + data[position + 1] + 192, position + 2
    return int.from_bytes(data[position + 1 : position + 5], "big"), position + 5


def _key(body: bytes, signatures: list[bytes]) -> PublicKey:
    """Parse a key. Its latest self-signature determines its expiry."""
    fingerprint = _fingerprint(body)
    created = int.from_bytes(body[1:5], "big")
    latest, expires = -1, 0
    for signature in signatures:
        fields = _self_signature(signature, fingerprint)
        if fields is not None and fields.get(CREATED, 0) >= latest:
            latest, expires = fields.get(CREATED, 0), fields.get(KEY_EXPIRES, 0)
    end = datetime.fromtimestamp(created + expires, timezone.utc) if expires else None
    return PublicKey(fingerprint, end)


def _fingerprint(body: bytes) -> str:
    if body[0] == 4:
        # The standard defines the fingerprint with this hash. It only identifies the key.
        return hashlib.sha1(b"\x99" + len(body).to_bytes(2, "big") + body, usedforsecurity=False).hexdigest().upper()
    return hashlib.sha256(b"\x9b" + len(body).to_bytes(4, "big") + body).hexdigest().upper()


def _self_signature(body: bytes, fingerprint: str) -> dict[int, int] | None:
    """The subpackets of a self-signature, as numbers by type; None for a signature by another key."""
    if body[0] not in (4, 6) or body[1] not in (*CERTIFICATIONS, DIRECT):
        return None
    width = 2 if body[0] == 4 else 4
    hashed = int.from_bytes(body[4 : 4 + width], "big")
    end = 4 + width + hashed
    unhashed = int.from_bytes(body[end : end + width], "big")
    fields = dict(_fields(body[4 + width : end]))
    issuers = {**dict(_fields(body[end + width : end + width + unhashed])), **fields}
    # The byte before a fingerprint is the key's version.
    if ISSUER_FINGERPRINT in issuers:
        own = issuers[ISSUER_FINGERPRINT] & (1 << 4 * len(fingerprint)) - 1 == int(fingerprint, 16)
    else:
        own = f"{issuers.get(ISSUER, 0):016X}" in (fingerprint[-16:], fingerprint[:16])
    says_it = body[1] in CERTIFICATIONS or KEY_EXPIRES in fields
    return fields if own and says_it else None


def _fields(area: bytes) -> Iterator[tuple[int, int]]:
    position = 0
    while position < len(area):
        length, position = _length(area, position)
        # The highest bit is the critical flag.
        yield area[position] & 0x7F, int.from_bytes(area[position + 1 : position + length], "big")
        position += length
