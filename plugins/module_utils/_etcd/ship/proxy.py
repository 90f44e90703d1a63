# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which proxy an S3 target uses."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

from ..._core import http
from ..._core.forms import is_url

DIRECT = ""
LOOPBACK = ("127.0.0.1", "::1", "localhost")


@dataclass(frozen=True)
class Proxy:
    """The machine's proxy, for targets without their own. bypass: hosts, domains and networks, as in no_proxy."""

    url: str = field(default="", repr=False)
    bypass: str = ""

    @classmethod
    def of(cls, options: Mapping[str, Any]) -> Proxy:
        """Read https_proxy and no_proxy from the options, or else from the environment."""
        names = ("https_proxy", "no_proxy")
        return cls(*(options.get(name) or os.environ.get(name) or os.environ.get(name.upper(), "") for name in names))

    def routes(self, url: str, own: str | None) -> list[str]:
        """Return the proxies to try in order. own: the target's option, which is binding.

        The machine's proxy is for downloads, and may not reach an internal bucket. So a direct connection follows.
        """
        if own is not None:
            return [_with_scheme(own)]
        parts, proxy = urlsplit(url), _with_scheme(self.url)
        bypassed = http.bypasses(",".join((*LOOPBACK, self.bypass)), parts.hostname or "", parts.port or 443)
        return [proxy, DIRECT] if is_url(proxy, ["http"]) and not bypassed else [DIRECT]


def shown(route: str) -> str:
    """Describe a route, without the proxy's password."""
    return f"through the proxy {route.rpartition('@')[2].removeprefix('http://')}" if route else "directly"


def _with_scheme(url: str) -> str:
    return f"http://{url}" if url and "://" not in url else url
