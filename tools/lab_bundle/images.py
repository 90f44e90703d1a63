# SPDX-License-Identifier: GPL-3.0-or-later
"""Write container images and bundles without a container runtime. docs/details/bundle.md has the format."""

from __future__ import annotations

import hashlib
import io
import json
import shutil
import struct
import tarfile
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timezone
from pathlib import Path, PurePosixPath
from typing import Any, Union

ARCH = "amd64"
SEARCH_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# What `setcap cap_net_bind_service=+ep` writes: vfs_cap_data of revision 2, in Linux's include/uapi/linux/capability.h.
BIND_SERVICE = {"SCHILY.xattr.security.capability": struct.pack("<5I", 0x02000001, 1 << 10, 0, 0, 0).decode()}


@dataclass(frozen=True)
class Link:
    """A symbolic link in a layer."""

    target: str


# Path in the archive -> bytes of a file, a file or directory of this machine, or a link.
Files = Mapping[str, Union[bytes, Path, Link]]


def layer(files: Files, bind_service: Collection[str] = ()) -> bytes:
    """A tar archive. Everything belongs to root and has mode 0755, so that the same files give the same bytes.

    bind_service: the files that get the capability to listen on ports below 1024.
    """
    entries: dict[str, bytes | Path | Link] = {}
    for name, source in files.items():
        entries[name] = source
        if isinstance(source, Path) and source.is_dir():
            for path in source.rglob("*"):
                inside = str(PurePosixPath(name, path.relative_to(source)))
                entries[inside] = Link(str(path.readlink())) if path.is_symlink() else path
    parents = {str(parent) for name in entries for parent in PurePosixPath(name).parents}
    stream = io.BytesIO()
    with tarfile.open(fileobj=stream, mode="w") as tar:
        for name in sorted({*entries, *parents} - {"."}):
            _add(tar, name, entries.get(name), BIND_SERVICE if name in bind_service else {})
    return stream.getvalue()


def _add(tar: tarfile.TarFile, name: str, source: bytes | Path | Link | None, headers: Mapping[str, str]) -> None:
    member, content = tarfile.TarInfo(name), b""
    if isinstance(source, Link):
        member.type, member.linkname = tarfile.SYMTYPE, source.target
    elif source is None or (isinstance(source, Path) and source.is_dir()):
        member.type = tarfile.DIRTYPE
    else:
        content = source.read_bytes() if isinstance(source, Path) else source
    member.size, member.mode, member.pax_headers = len(content), 0o755, dict(headers)
    tar.addfile(member, io.BytesIO(content))


def image(reference: str, layers: Sequence[bytes], entrypoint: Sequence[str] = (), user: str = "") -> tuple[bytes, str]:
    """An archive as `docker save` writes it, and the image's ID."""
    digests = [hashlib.sha256(each).hexdigest() for each in layers]
    config = {
        "architecture": ARCH,
        "os": "linux",
        "config": {
            "Env": [f"PATH={SEARCH_PATH}"],
            "Entrypoint": list(entrypoint),
            "User": user,
            "Labels": {"io.kubeops.lab.reference": reference},
        },
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}" for digest in digests]},
    }
    text = json.dumps(config).encode()
    digest = hashlib.sha256(text).hexdigest()
    names = [f"{each}.tar" for each in digests]
    manifest = [{"Config": f"{digest}.json", "RepoTags": [reference], "Layers": names}]
    documents = {f"{digest}.json": text, "manifest.json": json.dumps(manifest).encode()}
    return layer({**dict(zip(names, layers)), **documents}), f"sha256:{digest}"


class Bundle:
    """A bundle that is being written. The files of an existing one stay, unless their path is added again."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        manifest = directory / "manifest.json"
        listed = json.loads(manifest.read_text())["files"] if manifest.is_file() else []
        self.files: dict[str, dict[str, Any]] = {entry["path"]: entry for entry in listed}

    def add(
        self, path: str, source: bytes | Path, kind: str, name: str, version: str, kubernetes: Sequence[str] = ()
    ) -> dict[str, Any]:
        """Add a file; returns its entry. kubernetes: the versions that need it, with their v; empty for all."""
        target = self.directory / path
        target.parent.mkdir(parents=True, exist_ok=True)
        target.unlink(missing_ok=True)  # it may be a hard link into another bundle
        if isinstance(source, Path):
            shutil.copy(source, target)
        else:
            target.write_bytes(source)
        content = target.read_bytes()
        self.files[path] = {
            "path": path,
            "kind": kind,
            "name": name,
            "version": version,
            "arch": "" if kind == "manifest" else ARCH,
            "kubernetes": list(kubernetes),
            "size": len(content),
            "sha256": hashlib.sha256(content).hexdigest(),
        }
        return self.files[path]

    def add_image(
        self,
        reference: str,
        role: str,
        layers: Sequence[bytes],
        entrypoint: Sequence[str] = (),
        kubernetes: Sequence[str] = (),
        user: str = "",
    ) -> None:
        """Add an image for the nodes of a role: control_plane, node or test."""
        archive, image_id = image(reference, layers, entrypoint, user)
        path = f"images/{ARCH}/{reference.replace('/', '_').replace(':', '_')}.tar"
        entry = self.add(path, archive, "image", reference, reference.rpartition(":")[2], kubernetes)
        entry.update(role=role, image_id=image_id)

    def save(self) -> None:
        """Write manifest.json."""
        created = datetime.now(timezone.utc).isoformat(timespec="seconds")
        document = {"format": 1, "created": created, "files": [self.files[path] for path in sorted(self.files)]}
        temporary = self.directory / "manifest.json.new"
        temporary.write_text(json.dumps(document, indent=1) + "\n")
        temporary.replace(self.directory / "manifest.json")
