# SPDX-License-Identifier: GPL-3.0-or-later
"""The quick reader agrees with OpenSSL, and leaves every damaged key to it."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._pki.rsa_key import public_numbers
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat


@pytest.mark.parametrize("bits", [2048, 3072])
def test_only_an_intact_key_is_read(bits):
    key = rsa.generate_private_key(65537, bits)
    der = key.private_bytes(Encoding.DER, PrivateFormat.TraditionalOpenSSL, NoEncryption())
    assert public_numbers(der) == (65537, key.public_key().public_numbers().n)
    others = [der + b"\0", key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())]
    for at, byte in enumerate(der):
        others += [der[:at], der[:at] + bytes([byte ^ 1 << at % 8]) + der[at + 1 :]]
    assert not any(map(public_numbers, others))
