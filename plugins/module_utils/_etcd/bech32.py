# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The text form of age's 32-byte keys: Bech32, from BIP 173 (pure)."""

from __future__ import annotations

import re
from collections.abc import Sequence

_ALPHABET = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
_GENERATOR = (0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)


def decoded(prefix: str, text: str) -> bytes:
    """Empty for other kinds of keys, and for a wrong checksum: nobody could decrypt for a mistyped key."""
    if not re.fullmatch(f"{prefix}1[{_ALPHABET}]{{58}}", text):
        return b""
    values = [_ALPHABET.index(letter) for letter in text[len(prefix) + 1 :]]
    bits = "".join(f"{value:05b}" for value in values)
    return int(bits[:256], 2).to_bytes(32, "big") if _checksum(prefix, values) == 1 else b""


def encoded(prefix: str, key: bytes) -> str:
    """In lower case."""
    values = _groups(int.from_bytes(key, "big") << 4, 52)
    values += _groups(_checksum(prefix, [*values, *bytes(6)]) ^ 1, 6)
    return f"{prefix}1{''.join(_ALPHABET[value] for value in values)}"


def _groups(number: int, count: int) -> list[int]:
    return [number >> 5 * position & 31 for position in reversed(range(count))]


def _checksum(prefix: str, values: Sequence[int]) -> int:
    checksum, letters = 1, prefix.encode()
    for value in (*(byte >> 5 for byte in letters), 0, *(byte & 31 for byte in letters), *values):
        top, checksum = checksum >> 25, (checksum & 0x1FFFFFF) << 5 ^ value
        for bit, term in enumerate(_GENERATOR):
            if top >> bit & 1:
                checksum ^= term
    return checksum
