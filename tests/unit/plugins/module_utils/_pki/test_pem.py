# SPDX-License-Identifier: GPL-3.0-or-later
"""PEM as people save it, and what Kubernetes reads of it. What Go finds was recorded from encoding/pem of Go 1.26."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import pem
from ansible_collections.kubeops.cluster.plugins.module_utils._pki.model import Unreadable

BOTH = [("CERTIFICATE", b"one" * 30), ("CERTIFICATE", b"two" * 30)]
CLEAN = pem.written(BOTH)
FIRST, SECOND = (pem.written([block]) for block in BOTH)


@pytest.mark.parametrize(
    ("text", "for_go", "why"),
    [
        (CLEAN, BOTH, ""),
        (CLEAN.replace(b"\n", b"\r\n"), BOTH, ""),
        (b"subject=CN = a\n" + CLEAN, BOTH, ""),
        (CLEAN.replace(b"-----\n", b"-----  \n"), BOTH, ""),
        (FIRST.replace(b"\nb25l", b"\n  b25l") + SECOND, BOTH, ""),
        (CLEAN.rstrip(), BOTH, ""),
        (b"\xef\xbb\xbf" + CLEAN, BOTH[1:], "byte order mark"),
        (FIRST.rstrip() + SECOND, [], "share a line"),
        (b"  " + CLEAN.replace(b"\n", b"\n  "), [], "a BEGIN line is indented"),
        (FIRST.replace(b"-----END", b" -----END"), [], "an END line is indented"),
        (FIRST.replace(b"\n-----END CERTIFICATE-----", b"\n-----END CERTIFICATE----- # mine"), [], "trailing text"),
        (CLEAN.replace(b"\n", b"\r\n")[:-1], BOTH[:1], "trailing text"),
    ],
    ids=[
        "clean",
        "Windows' line ends",
        "text before it",
        "spaces behind",
        "indented base64",
        "no end of line",
        "byte order mark",
        "joined blocks",
        "indented",
        "indented END",
        "comment",
        "half of a line's end",
    ],
)
def test_what_kubernetes_reads(text: bytes, for_go: list[pem.Block], why: str) -> None:
    found = list(pem.blocks(text))
    assert found == BOTH[: len(found)]
    assert list(pem.blocks_for_go(text)) == for_go
    assert (why in pem.why_not_for_go(text)) if why else pem.why_not_for_go(text) == ""
    assert list(pem.blocks_for_go(pem.clean(text))) == found


def test_another_encoding_is_refused() -> None:
    with pytest.raises(Unreadable, match="encoded in UTF-16, and must be saved as UTF-8"):
        pem.clean(CLEAN.decode().encode("utf-16"))


def test_an_encrypted_block_is_not_written() -> None:
    head = b"-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: A,B\n\n"
    encrypted = head + b"YQ==\n-----END RSA PRIVATE KEY-----\n"
    assert pem.why_not_for_go(encrypted) == ""
    with pytest.raises(Unreadable):
        pem.clean(encrypted)
