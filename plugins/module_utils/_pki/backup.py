# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backs up a node's PKI to one archive, and restores it."""

from __future__ import annotations

import io
import tarfile
from collections.abc import Iterable, Mapping
from pathlib import Path

from .._core import clock, files, paths
from .._core.errors import KubeopsError

DIRECTORY = f"{files.BACKUP_ROOT}/pki"


def save() -> str:
    """Write PKI and kubeconfigs to a new archive that only root can read, and return its path."""
    Path(DIRECTORY).mkdir(mode=0o700, parents=True, exist_ok=True)
    buffer = io.BytesIO()
    # Follow symbolic links: a link alone does not preserve the content.
    with tarfile.open(fileobj=buffer, mode="w:gz", dereference=True) as archive:
        for path in _saved():
            archive.add(path, arcname=str(path.relative_to("/")), recursive=False)
    target = f"{DIRECTORY}/{clock.now():%Y%m%dT%H%M%S.%fZ}.tar.gz"
    files.write_atomic(target, buffer.getvalue(), mode=0o600)
    return target


def select(contents: Mapping[str, tuple[bytes, int]], targets: Iterable[str]) -> dict[str, tuple[bytes, int]]:
    """Return what an archive has of these files. It may name them through a linked directory, as with Kubespray."""
    saved = {_located(path): content for path, content in contents.items()}
    return {target: saved[_located(target)] for target in targets if _located(target) in saved}


def _located(path: str) -> Path:
    """Resolve only the directory: a file that is a link is archived under its own name."""
    return Path(path).parent.resolve() / Path(path).name


def differing(contents: Mapping[str, bytes]) -> list[str]:
    """Return the files that are missing or differ on the node."""
    return [target for target, content in contents.items() if files.read_bytes(target) != content]


def present(targets: Iterable[str]) -> dict[str, bytes]:
    """Return what the node has of these files."""
    found = ((target, files.read_bytes(target)) for target in targets)
    return {target: content for target, content in found if content is not None}


def put_back(contents: Mapping[str, tuple[bytes, int]]) -> None:
    """Restore files from an archive, backing up the files they replace."""
    for target, (content, mode) in contents.items():
        Path(target).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
        files.write_atomic(target, content, mode=mode, backup=True)


def _saved() -> list[Path]:
    found = [*Path(paths.PKI).rglob("*"), *Path(paths.KUBERNETES).glob("*.conf")]
    return sorted(path for path in found if path.is_file())


def read(path: str) -> dict[str, tuple[bytes, int]]:
    """Return content and mode of every file of an archive, by path."""
    contents: dict[str, tuple[bytes, int]] = {}
    try:
        with tarfile.open(path, mode="r:gz") as archive:
            for member in archive:
                contents[_target(member.name)] = (_content(archive, member), member.mode & 0o777)
    except (OSError, EOFError, tarfile.TarError) as error:
        raise KubeopsError(
            "the PKI backup cannot be read", seen=f"{path}: {error}", fix=f"use an archive from {DIRECTORY}"
        ) from error
    return contents


def _content(archive: tarfile.TarFile, member: tarfile.TarInfo) -> bytes:
    reader = archive.extractfile(member) if member.isfile() else None
    if reader is None:
        raise KubeopsError(
            "the PKI backup is incomplete",
            seen=f"{member.name} is stored as a link, without its content",
            fix=f"use an archive from {DIRECTORY} that contains the file, or extract the other files manually",
        )
    return reader.read()


def _target(name: str) -> str:
    target = f"/{name}"
    if not target.startswith(f"{paths.KUBERNETES}/") or ".." in Path(target).parts:
        raise KubeopsError(
            "the archive is not a PKI backup", seen=f"it contains {name}", fix=f"use an archive from {DIRECTORY}"
        )
    return target
