# SPDX-License-Identifier: GPL-3.0-or-later
"""How signing keys are fetched."""

from __future__ import annotations

from http.client import IncompleteRead
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import fetch


class Answer:
    """urllib's response after a redirect."""

    def __init__(self, url: str, content: bytes | Exception) -> None:
        self.url, self.content = url, content

    def __enter__(self) -> Answer:
        return self

    def __exit__(self, *_: object) -> None:
        """Nothing is open."""

    def geturl(self) -> str:
        return self.url

    def read(self, limit: int) -> bytes:
        if isinstance(self.content, Exception):
            raise self.content
        return self.content[:limit]


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        (Answer("https://cdn/key", b"key"), None),
        (Answer("http://cdn/key", b"key"), ValueError),
        (Answer("https://cdn/key", IncompleteRead(b"")), OSError),
    ],
    ids=["sent on", "sent out of the encryption", "cut off"],
)
def test_a_key_stays_in_the_encryption(
    monkeypatch: pytest.MonkeyPatch, answer: Answer, error: type[Exception] | None
) -> None:
    def opened(*_: Any, **__: Any) -> Answer:
        return answer

    monkeypatch.setattr("ansible.module_utils.urls.open_url", opened)
    if error:
        with pytest.raises(error):
            fetch.fetch("https://pkgs.k8s.io/key")
    else:
        assert fetch.fetch("https://pkgs.k8s.io/key") == b"key"
