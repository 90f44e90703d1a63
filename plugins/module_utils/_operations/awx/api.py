# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The REST API of AWX, or of the controller in Automation Platform."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..._core import http
from ..._core.errors import KubeopsError

TIMEOUT_SECONDS = 180.0
SHOWN = 600
# The largest page size of AWX.
PAGE = 200
Answer = Mapping[str, Any]


@dataclass(frozen=True)
class Login:
    """A token, or a name with its password."""

    token: str = field(default="", repr=False)
    username: str = ""
    password: str = field(default="", repr=False)

    @property
    def header(self) -> str:
        """For Authorization."""
        basic = base64.b64encode(f"{self.username}:{self.password}".encode()).decode()
        return f"Bearer {self.token}" if self.token else f"Basic {basic}"


class Api:
    """Requests to one AWX. url: without a path. ca_file: a PEM file; the system's CAs where it is None."""

    def __init__(self, url: str, login: Login, ca_file: str | None, *, insecure: bool) -> None:
        self._url, self._login, self._ca_file, self._insecure = url.rstrip("/"), login, ca_file, insecure
        self._root = self._find_root()

    def _find_root(self) -> str:
        """In Automation Platform, the controller's API is behind a gateway."""
        found = self._ask("GET", "/api/")
        if "apis" in found:
            found = self._ask("GET", found["apis"]["controller"])
        try:
            return str(found["available_versions"]["v2"])
        except (KeyError, TypeError) as error:
            raise KubeopsError(
                f"{self._url} does not serve the AWX API v2", seen=json.dumps(found)[:SHOWN], fix="correct the URL"
            ) from error

    def every(self, kind: str) -> Iterator[Answer]:
        """All objects of a kind that the user may see."""
        path = f"{self._root}{kind}/?page_size={PAGE}"
        while path:
            found = self._ask("GET", path)
            yield from found["results"]
            path = found["next"]

    def get(self, path: str) -> Answer:
        """GET a path below the versioned API root."""
        return self._ask("GET", self._root + path)

    def post(self, path: str, body: Answer) -> Answer:
        """Create or associate."""
        return self._ask("POST", self._root + path, body)

    def patch(self, path: str, body: Answer) -> Answer:
        """Change some values."""
        return self._ask("PATCH", self._root + path, body)

    def _ask(self, method: str, path: str, body: Answer | None = None) -> Answer:
        answer = http.request(
            self._url + path,
            method=method,
            body=None if body is None else json.dumps(body),
            headers={"Authorization": self._login.header, "Content-Type": "application/json"},
            ca_file=self._ca_file,
            insecure=self._insecure,
            timeout=TIMEOUT_SECONDS,
        )
        if not 200 <= answer.status < 300:
            fix = (
                "use the token or password of an administrator of the organization"
                if answer.status in (401, 403)
                else ""
            )
            seen = f"HTTP {answer.status}, {answer.headers.get('location') or answer.text[:SHOWN]}"
            raise KubeopsError(f"{method} {path} was refused by {self._url}", seen, fix)
        try:
            found: Answer = json.loads(answer.body) if answer.body else {}
        except ValueError as error:
            raise KubeopsError(f"{self._url} did not return JSON", answer.text[:SHOWN], "correct the URL") from error
        return found
