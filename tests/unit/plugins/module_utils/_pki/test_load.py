# SPDX-License-Identifier: GPL-3.0-or-later
"""Private keys under other versions of cryptography, such as 36 to 38, which RHEL 9 has."""

from __future__ import annotations

import importlib.util
import sys
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue, load
from ansible_collections.kubeops.cluster.plugins.module_utils._pki.model import Unreadable
from cryptography.hazmat.primitives import asymmetric, serialization
from cryptography.hazmat.primitives.serialization import Encoding, PrivateFormat

CURRENT = serialization.load_der_private_key
KEY = serialization.load_pem_private_key(issue.make_key("rsa-2048"), None)
PLAIN = KEY.private_bytes(Encoding.DER, PrivateFormat.PKCS8, serialization.NoEncryption())
ENCRYPTED = KEY.private_bytes(Encoding.DER, PrivateFormat.PKCS8, serialization.BestAvailableEncryption(b"phrase"))


@pytest.fixture(params=["current", "before 39"], autouse=True)
def version(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Older versions of cryptography have no option that skips the validation of an RSA key."""

    def before_39(data: bytes, password: None, backend: Any = None) -> Any:
        return CURRENT(data, password)

    if request.param == "before 39":
        monkeypatch.setattr(load.serialization, "load_der_private_key", before_39)


def test_a_private_key_is_read() -> None:
    key = load.private_key(PLAIN)
    assert (key.key_type, key.key_bits, key.private) == ("RSA", 2048, True)


@pytest.mark.parametrize(
    ("data", "problem"), [(ENCRYPTED, "encrypted"), (PLAIN[:-1], "malformed")], ids=["encrypted", "truncated"]
)
def test_an_unusable_key_is_reported(data: bytes, problem: str) -> None:
    with pytest.raises(Unreadable) as caught:
        load.private_key(data)
    assert caught.value.problem == problem


def test_keys_are_read_once_cryptography_has_removed_dsa(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(asymmetric, "dsa", raising=False)
    monkeypatch.setitem(sys.modules, f"{asymmetric.__name__}.dsa", None)
    spec = importlib.util.spec_from_file_location(load.__name__, load.__file__)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    assert module.HAS_CRYPTOGRAPHY
    assert module.private_key(PLAIN).key_type == "RSA"


@pytest.mark.filterwarnings("ignore:DSA is deprecated")
def test_a_dsa_key_is_recognized() -> None:
    dsa = pytest.importorskip(f"{asymmetric.__name__}.dsa")
    data = dsa.generate_private_key(1024).private_bytes(Encoding.DER, PrivateFormat.PKCS8, serialization.NoEncryption())
    key = load.private_key(data)
    assert (key.key_type, key.key_bits) == ("DSA", 1024)
