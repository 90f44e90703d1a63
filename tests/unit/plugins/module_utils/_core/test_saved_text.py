# SPDX-License-Identifier: GPL-3.0-or-later
"""UTF-8 as editors save it is read, and other encodings are refused."""

from __future__ import annotations

import codecs

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import saved_text

TEXT = "a: für\nb: 2\n"


@pytest.mark.parametrize(
    "data",
    [
        TEXT.encode(),
        TEXT.encode("utf-8-sig"),
        TEXT.replace("\n", "\r\n").encode(),
        TEXT.replace("\n", "\r").encode(),
    ],
)
def test_one_text(data: bytes) -> None:
    assert saved_text.read(data) == TEXT


@pytest.mark.parametrize(
    ("data", "problem"),
    [
        (TEXT.encode("utf-16"), "it is encoded in UTF-16"),
        (codecs.BOM_UTF16_BE + TEXT.encode("utf-16-be"), "it is encoded in UTF-16"),
        (TEXT.encode("utf-32"), "it is encoded in UTF-32"),
        (b"a: 1\nb: f\xfcr\n", "line 2 is not valid UTF-8"),
        (codecs.BOM_UTF8 + b"a\n\xfc\n", "line 2 is not valid UTF-8"),
    ],
)
def test_another_encoding_is_refused_with_the_file_and_the_fix(data: bytes, problem: str) -> None:
    with pytest.raises(ValueError, match=f"^a.yml cannot be read: {problem}; save the file as UTF-8"):
        saved_text.of_file("a.yml", data)
