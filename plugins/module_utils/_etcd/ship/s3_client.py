# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Signed requests to one S3 bucket."""

from __future__ import annotations

import hashlib
import html
import re
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from http.client import IncompleteRead
from typing import IO
from urllib.parse import quote, urlsplit

from ..._core import clock, http
from ..._core.errors import KubeopsError, LastingError, Refusal
from ..._core.forms import is_url
from ..._core.one_line import one_word
from . import proxy
from .sigv4 import Credentials, query_string, signed_headers

NOTHING_SHA256 = hashlib.sha256(b"").hexdigest()
# A request that stalls for longer than this fails.
TIMEOUT_SECONDS = 120.0
# Seconds before each repetition of a request that failed for a temporary reason.
PAUSES = (0.5, 1.0, 2.0, 4.0, 8.0)
BROKEN = (ConnectionResetError, IncompleteRead)
THROTTLED, NOT_IMPLEMENTED = (408, 429), 501
# https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html
FIXES = {
    "ExpiredToken": "renew access_key, secret_key and session_token, also for the backup timer",
    "RequestTimeTooSkewed": "correct this machine's clock",
}
ANY_FIX = "check endpoint, region, bucket, addressing, access_key, secret_key, session_token and the bucket policy"
SERVER_FIX = "check the health of the S3 service, then run again"


@dataclass(frozen=True)
class Payload:
    """A request's body, with its hash for the signature and the headers that describe it."""

    body: bytes | http.Upload | None = None
    sha256: str = NOTHING_SHA256
    headers: Mapping[str, str] = field(default_factory=dict)


EMPTY = Payload()


@dataclass
class Client:
    """The fields are a target's options. virtual: the bucket is part of the host name."""

    endpoint: str
    bucket: str
    virtual: bool
    credentials: Credentials
    ca_file: str | None
    ca: str | None
    own_proxy: str | None = field(repr=False)
    machine_proxy: proxy.Proxy
    _last_route: str | None = field(default=None, repr=False)

    @property
    def url(self) -> str:
        """The bucket's URL."""
        scheme, __, rest = self.endpoint.rstrip("/").partition("://")
        if self.virtual:
            return f"{scheme}://{self.bucket}.{rest.removeprefix(f'{self.bucket}.')}"
        return f"{scheme}://{rest}/{quote(self.bucket)}"

    def check(self, label: str) -> None:
        """Refuse invalid options, and to send every Secret of a cluster in plain text."""
        one_word(f"access_key of {label}", self.credentials.access_key)
        one_word(f"region of {label}", self.credentials.region)
        if self.credentials.session_token:
            one_word(f"session_token of {label}", self.credentials.session_token)
        local = is_url(self.url, ["http"]) and urlsplit(self.url).hostname in proxy.LOOPBACK
        if not is_url(one_word(f"endpoint of {label}", self.endpoint), ["https"]) and not local:
            raise Refusal(
                "the S3 endpoint must use TLS, because a snapshot contains every Secret in the cluster",
                seen=f"endpoint {self.endpoint}",
                fix="write it as https://HOST or https://HOST:PORT, and set ca or ca_file if it has a private CA",
                rule="plain_s3",
            )
        if not all(is_url(route, ["http"]) for route in self._routes() if route):
            fix = "write it as http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, with the password percent-encoded"
            raise Refusal(f"proxy of {label} is not an http URL", fix=fix)
        if self.ca and "-----BEGIN CERTIFICATE-----" not in self.ca:
            raise Refusal(f"ca of {label} is not a PEM certificate", fix="give the file's content, or use ca_file")

    def send(
        self,
        method: str,
        key: str,
        query: Mapping[str, str] | None = None,
        payload: Payload = EMPTY,
        into: IO[bytes] | None = None,
    ) -> http.Response:
        """Raise LastingError if the server rejects the request, and KubeopsError if a retry could help.

        Server errors and broken connections are retried here. An unreachable target would only delay the others.
        """
        for pause in PAUSES:
            try:
                return self._send_once(method, key, query, payload, into)
            except KubeopsError as error:
                if not error.details.get("temporary"):
                    raise
            time.sleep(pause)
        return self._send_once(method, key, query, payload, into)

    def _send_once(
        self, method: str, key: str, query: Mapping[str, str] | None, payload: Payload, into: IO[bytes] | None
    ) -> http.Response:
        url = f"{self.url}/{quote(key)}" if key or self.virtual else self.url
        parts = urlsplit(url)
        named = {"host": parts.netloc, **payload.headers}
        headers = signed_headers(method, parts.path, query or {}, named, payload.sha256, self.credentials, clock.now())
        answer = self._request(method, f"{url}?{query_string(query)}" if query else url, headers, payload, into)
        # CompleteMultipartUpload can fail after it has sent the status 200.
        if 200 <= answer.status < 300 and not (method == "POST" and b"<Error>" in answer.body):
            return answer
        # Other elements repeat the request, with its session token.
        error_fields = [
            text for name in ("Code", "Message", "Region", "Endpoint") for text in elements(name, answer.text)
        ]
        rejected = 300 <= answer.status < 500 or answer.status == NOT_IMPLEMENTED
        temporary = not rejected or answer.status in THROTTLED or "RequestTimeout" in error_fields
        raise (KubeopsError if temporary else LastingError)(
            f"{self.url} refused {method} {key or '(list objects)'}",
            seen=f"HTTP {answer.status}: {', '.join(error_fields) or answer.text[:300]}",
            fix=SERVER_FIX if temporary else FIXES.get(error_fields[0] if error_fields else "", ANY_FIX),
            details={"status": answer.status, "temporary": temporary},
        )

    def _routes(self) -> list[str]:
        return sorted(self.machine_proxy.routes(self.url, self.own_proxy), key=lambda route: route != self._last_route)

    def _request(
        self, method: str, url: str, headers: Mapping[str, str], payload: Payload, into: IO[bytes] | None
    ) -> http.Response:
        failed, broken = [], False
        for route in self._routes():
            self._last_route = route
            if file := payload.body.file if isinstance(payload.body, http.Upload) else into:
                file.seek(0)
            try:
                return http.request(
                    url, method=method, body=payload.body, headers=headers, into=into,
                    ca_file=self.ca_file, ca=self.ca, proxy=route, timeout=TIMEOUT_SECONDS,
                )  # fmt: skip
            except KubeopsError as error:
                failed.append(f"{proxy.shown(route)}: {error.seen}")
                broken = broken or isinstance(error.__cause__, BROKEN)
        fix = "check the target's endpoint and proxy; for a private CA, set ca or ca_file (docs/backup_targets.md)"
        raise KubeopsError(f"no response from {self.url}", "; ".join(failed), fix, {"temporary": broken})


def elements(name: str, xml: str) -> list[str]:
    """Return the text of the elements with this name."""
    return [html.unescape(text) for text in re.findall(f"<{name}>([^<]*)</{name}>", xml)]
