# SPDX-License-Identifier: GPL-3.0-or-later
"""A registry that only reads: the images of a bundle over the pull half of the OCI distribution API.

https://github.com/opencontainers/distribution-spec/blob/main/spec.md#pull
"""

from __future__ import annotations

import base64
import hashlib
import io
import json
import platform
import re
import tarfile
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from typing import Any, BinaryIO, ClassVar, cast
from urllib.parse import urlsplit

from tests.package_repository import Handler

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
CONFIG = "application/vnd.oci.image.config.v1+json"
LAYER = "application/vnd.oci.image.layer.v1.tar"


@dataclass(frozen=True)
class Blob:
    """Bytes, or a member of an archive."""

    size: int
    content: bytes = b""
    archive: Path | None = None
    member: str = ""

    def open(self) -> BinaryIO:
        return _member(tarfile.open(self.archive), self.member) if self.archive else io.BytesIO(self.content)


class Images:
    """Blobs by digest, and digests of manifests by "name:tag", without the registry's host."""

    def __init__(self, bundle: Path | None = None) -> None:
        self.blobs: dict[str, Blob] = {}
        self.tags: dict[str, str] = {}
        for file in json.loads((bundle / "manifest.json").read_text())["files"] if bundle else ():
            if file["kind"] == "image":
                self.tags[file["name"].partition("/")[2]] = self._add(bundle / file["path"])

    def add_small(self, name: str) -> None:
        """An image of one file, whose content is the name, so that no two are the same."""
        layer = io.BytesIO()
        with tarfile.open(fileobj=layer, mode="w") as tar:
            member = tarfile.TarInfo("name")
            member.size = len(name.encode())
            tar.addfile(member, io.BytesIO(name.encode()))
        digest = self._keep(layer.getvalue())
        machine = {"amd64": "amd64", "x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())
        config = {"architecture": machine, "os": "linux", "rootfs": {"type": "layers", "diff_ids": [digest]}}
        self.tags[name] = self._keep(self._manifest(json.dumps(config).encode(), [digest]))

    def add_artifact(self, name: str, config: tuple[str, bytes], layer: tuple[str, bytes]) -> None:
        """An artifact such as a Helm chart. config, layer: media type and content."""
        head, body = (
            {"mediaType": kind, "digest": self._keep(data), "size": len(data)} for kind, data in (config, layer)
        )
        manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": head, "layers": [body]}
        self.tags[name] = self._keep(json.dumps(manifest).encode())

    def _add(self, archive: Path) -> str:
        """The digest of the image's manifest."""
        with tarfile.open(archive) as tar:
            members = {member.name: member for member in tar}
            if "index.json" in members:
                return self._add_oci(archive, tar, members)
            return self._add_docker(archive, tar, members)

    def _add_oci(self, archive: Path, tar: tarfile.TarFile, members: dict[str, tarfile.TarInfo]) -> str:
        for name, member in members.items():
            if found := re.fullmatch(r"blobs/sha256/(\w+)", name):
                self.blobs[f"sha256:{found[1]}"] = Blob(member.size, archive=archive, member=name)
        return str(_json(tar, "index.json")["manifests"][0]["digest"])

    def _add_docker(self, archive: Path, tar: tarfile.TarFile, members: dict[str, tarfile.TarInfo]) -> str:
        (image,) = _json(tar, "manifest.json")
        config = _member(tar, image["Config"]).read()
        # Layers are not compressed, so that the configuration knows their digests.
        layers = dict(zip(json.loads(config)["rootfs"]["diff_ids"], image["Layers"], strict=True))
        for digest, name in layers.items():
            self.blobs[digest] = Blob(_target(members, name).size, archive=archive, member=name)
        return self._keep(self._manifest(config, list(layers)))

    def _manifest(self, config: bytes, layers: list[str]) -> bytes:
        """Of layers that are there."""
        manifest = {
            "schemaVersion": 2,
            "mediaType": MANIFEST,
            "config": {"mediaType": CONFIG, "digest": self._keep(config), "size": len(config)},
            "layers": [{"mediaType": LAYER, "digest": one, "size": self.blobs[one].size} for one in layers],
        }
        return json.dumps(manifest).encode()

    def _keep(self, content: bytes) -> str:
        digest = f"sha256:{hashlib.sha256(content).hexdigest()}"
        self.blobs[digest] = Blob(len(content), content)
        return digest


def _target(members: dict[str, tarfile.TarInfo], name: str) -> tarfile.TarInfo:
    """A layer that several images had in common may be a link."""
    member = members[name]
    return member if member.isreg() else _target(members, str(Path(name).parent.joinpath(member.linkname)))


def _member(tar: tarfile.TarFile, name: str) -> BinaryIO:
    return cast(BinaryIO, tar.extractfile(name))


def _json(tar: tarfile.TarFile, name: str) -> Any:
    return json.load(_member(tar, name))


class Registry(Handler):
    """/v2/ is the registry; all else are files. logins: "user:password" by the beginning of images' names."""

    images: ClassVar[Images]
    logins: ClassVar[dict[str, str]] = {}

    def send_head(self) -> io.BytesIO | BinaryIO | None:
        """Headers of the answer; returns what follows them."""
        if not self.path.startswith("/v2/"):
            return super().send_head()
        found = re.fullmatch(r"/v2/(.+)/(manifests|blobs)/([^/]+)", urlsplit(self.path).path)
        name, kind, reference = found.groups() if found else ("", "", "")
        if not self._allowed(name):
            self.send_response(HTTPStatus.UNAUTHORIZED)
            self.send_header("WWW-Authenticate", 'Basic realm="images"')
            self.send_header("Content-Length", "0")
            self.end_headers()
            return None
        digest = self.images.tags.get(f"{name}:{reference}", reference)
        # CRI-O asks first whether this is a registry.
        blob = Blob(2, b"{}") if self.path == "/v2/" else self.images.blobs.get(digest)
        if blob is None:
            self.send_error(HTTPStatus.NOT_FOUND)
            return None
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Type", json.load(blob.open())["mediaType"] if kind == "manifests" else LAYER)
        self.send_header("Content-Length", str(blob.size))
        self.send_header("Docker-Content-Digest", digest)
        self.end_headers()
        return blob.open()

    def _allowed(self, name: str) -> bool:
        """Whether everybody may have the image, or the request has its login."""
        login = next((login for start, login in self.logins.items() if name.startswith(start)), None)
        encoded = base64.b64encode((login or "").encode()).decode()
        return login is None or self.headers.get("Authorization") == f"Basic {encoded}"
