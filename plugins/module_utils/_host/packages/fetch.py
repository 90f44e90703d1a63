# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Downloads files through the node's proxies."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from http.client import HTTPException

SECONDS = 15
# A key is only a few kilobytes.
KEY_BYTES = 1 << 20


def fetch(url: str, limit: int = KEY_BYTES) -> bytes:
    """Redirects are followed, but not from HTTPS to HTTP."""
    # Imported late: it loads cryptography, and most calls download nothing.
    from ansible.module_utils.urls import open_url  # noqa: PLC0415

    try:
        with open_url(url, timeout=SECONDS) as answer:
            if url.startswith("https://") and not answer.geturl().startswith("https://"):
                raise ValueError(f"the server redirects to the unencrypted URL {answer.geturl()}")
            return bytes(answer.read(limit))
    except HTTPException as error:
        raise OSError(f"no answer: {error!r}") from error


@contextmanager
def through(proxies: Mapping[str, str]) -> Iterator[None]:
    """Set environment variables for the downloads and commands inside the context."""
    before = dict(os.environ)
    os.environ.update(proxies)
    try:
        yield
    finally:
        os.environ.clear()
        os.environ.update(before)
