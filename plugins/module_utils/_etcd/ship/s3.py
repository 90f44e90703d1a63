# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An S3-compatible bucket as a backup target. The node uploads directly."""

from __future__ import annotations

import base64
import hashlib
import html
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import IO
from urllib.parse import urlsplit

from ..._core import clock, files, http
from ..._core.errors import KubeopsError, Refusal
from .. import snapshot, snapshot_store
from .s3_client import Client, Payload, elements

# One request takes 5 GiB, and an upload 10,000 parts: https://docs.aws.amazon.com/AmazonS3/latest/userguide/qfacts.html
LARGEST_REQUEST = 5 * 1024**3
PART = 32 * 1024**2
# For how long a part is sent again after a network or server error.
RETRY_SECONDS = 180.0
_SHA256 = "x-amz-checksum-sha256"


@dataclass(frozen=True)
class Bucket:
    """Objects under a prefix in one bucket."""

    client: Client
    prefix: str

    @property
    def label(self) -> str:
        """The name used in messages."""
        return f"s3://{self.client.bucket}/{self.prefix}".rstrip("/")

    def check(self) -> None:
        """Raise Refusal if the options are invalid or unsafe."""
        self.client.check(self.label)

    def put(self, path: str, name: str) -> None:
        """Upload a file. The server checks it against the signed hash, and publishes it only when complete."""
        if self._meant():
            self._refuse_misplaced_bucket()
        size, key = Path(path).stat().st_size, self._key(name)
        with Path(path).open("rb") as file:
            if size > LARGEST_REQUEST:
                self._abort_abandoned(name)
                self._put_in_parts(file, key)
            else:
                self.client.send("PUT", key, payload=_payload(http.Upload(file, size), _chunks(file, files.CHUNK)))
        stored = self.size(name)
        if stored != size:
            raise KubeopsError(
                f"the upload of {name} to {self.label} is incomplete",
                seen=f"{size} bytes were sent, {stored} are stored",
            )

    def names(self) -> list[str]:
        """Return the names directly under the prefix. Deeper keys belong to other hosts or clusters."""
        return [name for name in self._listed("Key") if "/" not in name]

    def folders(self) -> list[Bucket]:
        """Return the folders directly under the prefix."""
        return [replace(self, prefix=self._key(name[:-1])) for name in self._listed("Prefix") if name[:-1]]

    def size(self, name: str) -> int:
        """Return an object's size in bytes."""
        return int(self.client.send("HEAD", self._key(name)).headers.get("content-length", 0))

    def read(self, name: str) -> bytes:
        """Return the content of a small object."""
        return self.client.send("GET", self._key(name)).body

    def get(self, name: str, path: str) -> None:
        """Download an object."""
        with Path(path).open("wb") as file:
            self.client.send("GET", self._key(name), into=file)

    def remove(self, name: str) -> None:
        """Delete an object, if it exists."""
        self.client.send("DELETE", self._key(name))

    def _key(self, name: str) -> str:
        return f"{self.prefix}/{name}" if self.prefix else name

    def _listed(self, element: str) -> Iterator[str]:
        query = {"delimiter": "/", "list-type": "2", "prefix": self._key("")}
        while True:
            page = self.client.send("GET", "", query).text
            if "<ListBucket" not in page:
                fix = "set endpoint to the URL of the S3 API, without the bucket"
                raise KubeopsError(f"{self.client.url} is not a bucket", page[:80], fix, {"status": 404})
            yield from (key[len(query["prefix"]) :] for key in elements(element, page))
            query["continuation-token"] = "".join(elements("NextContinuationToken", page))
            if not query["continuation-token"]:
                return

    def _meant(self) -> str:
        """Return the right options, if the endpoint seems to include a bucket."""
        parts, bucket = urlsplit(self.client.endpoint), self.client.bucket
        named, *folders = parts.path.strip("/").split("/")
        if named:
            folder = "/".join(folders if named == bucket else [*folders, bucket])
            start = f", and start prefix with {folder}" if folder else ""
            return f"set endpoint to {parts.scheme}://{parts.netloc} and bucket to {named}{start}"
        return "set addressing to virtual" if parts.netloc.startswith(f"{bucket}.") and not self.client.virtual else ""

    def _refuse_misplaced_bucket(self) -> None:
        """Only the server can tell: such an endpoint may be right. If not, uploads work, but listings do not."""
        try:
            self.names()
        except KubeopsError as error:
            if error.details.get("status") == 404:
                what = f"the endpoint {self.client.endpoint} seems to include the bucket; nothing was uploaded"
                raise Refusal(what, f"{self.client.url} is not a bucket", self._meant(), rule="s3_address") from error

    def _put_in_parts(self, file: IO[bytes], key: str) -> None:
        """See https://docs.aws.amazon.com/AmazonS3/latest/userguide/mpuoverview.html."""
        algorithm = {"x-amz-checksum-algorithm": "SHA256"} if _SHA256 in _payload(b"", ()).headers else {}
        started = self.client.send("POST", key, {"uploads": ""}, Payload(headers=algorithm))
        upload = {"uploadId": "".join(elements("UploadId", started.text))}
        try:
            parts = (self._put_part(key, upload, *part) for part in enumerate(_chunks(file, PART), start=1))
            body = f"<CompleteMultipartUpload>{''.join(parts)}</CompleteMultipartUpload>".encode()
            self.client.send("POST", key, upload, Payload(body, hashlib.sha256(body).hexdigest()))
        except BaseException:
            with suppress(KubeopsError):
                self.client.send("DELETE", key, upload)
            raise

    def _put_part(self, key: str, upload: dict[str, str], number: int, data: bytes) -> str:
        query, payload = {**upload, "partNumber": str(number)}, _payload(data, [data])
        answer = clock.watch(lambda: self.client.send("PUT", key, query, payload), bool, RETRY_SECONDS)
        checksum = f"<ChecksumSHA256>{payload.headers[_SHA256]}</ChecksumSHA256>" if _SHA256 in payload.headers else ""
        tag = html.escape(answer.headers.get("etag", ""), quote=False)
        return f"<Part><PartNumber>{number}</PartNumber><ETag>{tag}</ETag>{checksum}</Part>"

    def _abort_abandoned(self, arriving: str) -> None:
        """Parts from killed runs take up space, and object listings omit them. The account may lack the right."""
        with suppress(KubeopsError):
            page = self.client.send("GET", "", {"uploads": "", "prefix": self._key("")}).text
            for key, upload in zip(elements("Key", page), elements("UploadId", page)):
                if snapshot_store.abandoned([key.removeprefix(self._key("")) + snapshot.PARTIAL_SUFFIX], arriving):
                    self.client.send("DELETE", key, {"uploadId": upload})


def _chunks(file: IO[bytes], size: int) -> Iterator[bytes]:
    return iter(lambda: file.read(size), b"")


def _payload(body: bytes | http.Upload, chunks: Iterable[bytes]) -> Payload:
    """Add the body's SHA-256 for the signature, and the checksum header that Object Lock requires.

    Amazon requires Content-MD5 or x-amz-checksum-*; the hash in the signature does not count:
    https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html. Every implementation supports Content-MD5, but a
    node in FIPS mode may have no MD5.
    """
    sha256 = hashlib.sha256()
    try:
        md5 = hashlib.new("md5", usedforsecurity=False)
    except ValueError:
        md5 = None
    for chunk in chunks:
        sha256.update(chunk)
        if md5:
            md5.update(chunk)
    name, digest = ("content-md5", md5) if md5 else (_SHA256, sha256)
    return Payload(body, sha256.hexdigest(), {name: base64.b64encode(digest.digest()).decode("ascii")})
