# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the public part of an RSA private key as kubeadm writes it (pure): RSAPrivateKey in RFC 8017, A.1.2.

cryptography before 39, as in Debian 12, tests the primes of every key that it loads. That is half the work of a
certificate check.
"""

from __future__ import annotations

SEQUENCE, INTEGER = 0x30, 0x02
FIELDS = 9


def public_numbers(der: bytes) -> tuple[int, int] | None:
    """The exponent and the modulus. None unless the key is intact; the library then says what it is."""
    numbers, at = [], 4
    for _field in range(FIELDS):
        size = int.from_bytes(der[at + 1 : at + 2], "big")
        start = at + 2 + max(0, size - 0x80)
        at = start + (size if size < 0x80 else int.from_bytes(der[at + 2 : start], "big"))
        numbers.append(int.from_bytes(der[start:at], "big"))
    version, n, e, d, p, q, dp, dq, inverse = numbers
    integers = (_encoded(INTEGER, number.to_bytes(number.bit_length() // 8 + 1, "big")) for number in numbers)
    if der != _encoded(SEQUENCE, b"".join(integers)) or version or min(p, q, e) < 3 or p * q != n:
        return None
    found = (d % (p - 1), d % (q - 1), e * dp % (p - 1), e * dq % (q - 1), q * inverse % p)
    return (e, n) if found == (dp, dq, 1, 1, 1) else None


def _encoded(tag: int, value: bytes) -> bytes:
    size = len(value).to_bytes(max(1, (len(value).bit_length() + 7) // 8), "big")
    return bytes([tag] if len(value) < 0x80 else [tag, 0x80 + len(size)]) + size + value
