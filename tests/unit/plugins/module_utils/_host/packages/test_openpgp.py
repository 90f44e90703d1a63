# SPDX-License-Identifier: GPL-3.0-or-later
"""Keys as gpg exports them."""

from __future__ import annotations

import random
import shutil
import subprocess
from datetime import datetime, timezone
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import openpgp
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.openpgp import PublicKey

# Made by gpg 2.2 on 2026-12-22, for a day.
KEY = b"""-----BEGIN PGP PUBLIC KEY BLOCK-----

mDMEayquQxYJKwYBBAHaRw8BAQdAcrg+4u5vVGrPDya5sd5ZVTKjd2YGyEqQJfkx
GTZprWW0BGdvb2SIlgQTFggAPhYhBFwVygpn0AVoQj2zDfy/EzFQcBkoBQJrKq5D
AhsDBQkAAVGABQsJCAcCBhUKCQgLAgQWAgMBAh4BAheAAAoJEPy/EzFQcBko+j8B
AN1wsYCL50m1oF2v/YTER4r7tfbaubafUq5W056zDX6wAP450NUsTSHeRJUAgbae
Xey5rYhoXUVcrFJ6b/tCEfkXCg==
=JcX4
-----END PGP PUBLIC KEY BLOCK-----
"""
READ = PublicKey("5C15CA0A67D00568423DB30DFCBF133150701928", datetime(2026, 12, 23, 17, 7, 15, tzinfo=timezone.utc))


def test_a_key() -> None:
    assert openpgp.read(KEY) == (READ,)
    assert openpgp.read(KEY.replace(b"\n", b"\r\n").replace(b"BLOCK-----\r\n", b"BLOCK-----\r\nVersion: rpm\r\n", 1))


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_key_as_editors_save_it(encoding: str) -> None:
    assert openpgp.clean(KEY.replace(b"\n", b"\r\n").decode().encode(encoding)) == KEY
    assert openpgp.clean(openpgp._binary(KEY)) == openpgp._binary(KEY)


def test_a_key_in_another_encoding_is_refused() -> None:
    with pytest.raises(ValueError, match="encoded in UTF-16"):
        openpgp.clean(KEY.decode().encode("utf-16"))


@pytest.mark.parametrize("data", [b"", b"expired\n", KEY.replace(b"mDME", b"kDME"), openpgp._binary(KEY)[:60]])
def test_no_key(data: bytes) -> None:
    with pytest.raises(ValueError, match="OpenPGP"):
        openpgp.read(data)


def test_what_is_damaged_is_an_error_or_a_key() -> None:
    """Nothing else is raised, whatever a server sends."""
    chance, data = random.Random(1), openpgp._binary(KEY)
    for __ in range(3000):
        changed = bytearray(data[: chance.randrange(len(data))] if chance.random() < 0.3 else data)
        for _change in range(min(3, len(changed))):
            changed[chance.randrange(len(changed))] = chance.randrange(256)
        try:
            assert openpgp.read(bytes(changed))
        except ValueError:
            continue


def test_which_one_is_valid_for_longer() -> None:
    never = PublicKey(READ.fingerprint, None)
    assert never.outlives(READ) and not READ.outlives(never) and not never.outlives(never) and not READ.outlives(READ)


@pytest.mark.skipif(shutil.which("gpg") is None, reason="no gpg on this machine")
def test_the_keys_of_this_machine_end_when_gpg_says(tmp_path: Path) -> None:
    """Those of distributions have subkeys, revokers and signatures of others."""
    tmp_path.chmod(0o700)
    for path in Path("/usr/share/keyrings").glob("*.gpg"):
        argv = ["gpg", "--homedir", str(tmp_path), "--with-colons", "--show-keys", str(path)]
        listed = subprocess.run(argv, capture_output=True, text=True, check=True).stdout
        expected, end = {}, ""
        for fields in (line.split(":") for line in listed.splitlines()):
            if fields[0] in ("pub", "sub"):
                end = fields[6] if fields[0] == "pub" else "none"
            elif fields[0] == "fpr" and end != "none":
                expected[fields[9]] = datetime.fromtimestamp(int(end), timezone.utc) if end else None
        found = {key.fingerprint: key.expires for key in openpgp.read(path.read_bytes())}
        assert found == expected, path
