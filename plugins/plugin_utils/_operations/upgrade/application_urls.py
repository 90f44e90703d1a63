# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates the URLs that must keep responding during an upgrade (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterable
from urllib.parse import urlsplit

from ....module_utils._core.errors import Refusal


def require_valid(urls: Iterable[object] | str) -> None:
    """Raise Refusal for a URL that the test client cannot request. Ansible splits a string at its commas."""
    for url in urls.split(",") if isinstance(urls, str) else urls:
        if fault := _fault(url):
            shown = re.sub(r"(?s)^(\w+://)?.*@", r"\1***@", str(url))
            raise Refusal(
                f"upgrade_cluster_urls has {shown!r}, which {fault}",
                fix="use URLs such as https://shop.example.com/healthz",
                rule="urls.valid",
            )


def _fault(url: object) -> str:
    if not isinstance(url, str) or not url.lower().startswith(("http://", "https://")):
        return "does not begin with http:// or https://"
    if not re.fullmatch(r"[!-~]+", url):
        return "has a space or another character that must be encoded"
    try:
        parts = urlsplit(url)
        valid = bool(parts.hostname) and parts.port != 0
    except ValueError:
        valid = False
    if not valid:
        return "has no valid host and port"
    return "has credentials that logs and reports would show" if "@" in parts.netloc else ""
