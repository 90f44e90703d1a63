# SPDX-License-Identifier: GPL-3.0-or-later
"""The reader and the keys of age_reader, against the real age."""

from __future__ import annotations

import io
import random
import shutil
import subprocess
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import age_reader, age_writer

pytestmark = pytest.mark.skipif(not shutil.which("age"), reason="age is not installed")
KEY, OTHER = age_reader.generate(), age_reader.generate()


def encrypted(data: bytes, *words: str) -> bytes:
    argv = ["age", "-r", age_reader.recipient(OTHER), "-r", age_reader.recipient(KEY), *words]
    return subprocess.run(argv, input=data, capture_output=True, check=True).stdout


def decrypted(data: bytes, key: str = KEY) -> bytes:
    plain = io.BytesIO()
    age_reader.decrypt(io.BytesIO(data), plain, [key])
    return plain.getvalue()


@pytest.mark.parametrize("size", [0, 1, age_writer.CHUNK, age_writer.CHUNK + 1, 2 * age_writer.CHUNK])
def test_it_reads_what_age_writes(size: int) -> None:
    data = random.Random(size).randbytes(size)
    assert decrypted(encrypted(data)) == decrypted(encrypted(data, "--armor")) == data


def test_age_accepts_a_generated_key(tmp_path: Path) -> None:
    (tmp_path / "key").write_text(KEY)
    public = subprocess.run(["age-keygen", "-y", tmp_path / "key"], capture_output=True, text=True, check=True).stdout
    assert public.strip() == age_reader.recipient(KEY)


def test_any_damage_and_a_wrong_key_are_refused() -> None:
    data = encrypted(bytes(age_writer.CHUNK + 1))
    flipped = [data[:at] + bytes([data[at] ^ 1]) + data[at + 1 :] for at in (0, 40, 150, 230, 280, len(data) - 1)]
    for damaged in (*flipped, data[:-17], data[:100], b""):
        with pytest.raises(KubeopsError, match="cannot be decrypted"):
            decrypted(damaged)
    with pytest.raises(KubeopsError, match="no identity matched"):
        decrypted(data, age_reader.generate())
