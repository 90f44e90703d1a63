# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds a cluster's snapshots on the backup targets, and downloads one."""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Union

from ..._core import files
from ..._core.errors import KubeopsError
from .. import retention, snapshot, snapshot_store
from .s3 import Bucket
from .sftp import TIMEOUT_SECONDS, Account

Folder = Union[Bucket, Account]


@dataclass
class Catalog:
    """copies: the folders that have each snapshot. failed: why targets could not be listed. others: their clusters."""

    copies: dict[retention.Entry, list[Folder]] = field(default_factory=dict)
    failed: list[str] = field(default_factory=list)
    others: set[str] = field(default_factory=set)

    @property
    def entries(self) -> list[retention.Entry]:
        """The snapshots, oldest first."""
        return sorted(self.copies, key=lambda entry: (entry.taken_at, entry.path))

    def manifest(self, entry: retention.Entry) -> dict[str, Any]:
        """Return a snapshot's manifest; empty if no copy has a readable one."""
        for folder in self.copies[entry]:
            try:
                return _manifest(folder, entry.path)
            except KubeopsError:  # noqa: PERF203 - every copy is tried
                continue
        return {}

    def download(self, entry: retention.Entry, directory: str) -> Folder:
        """Save the first intact copy with its manifest, and return where it came from."""
        failed = []
        with snapshot.exclusive(directory, TIMEOUT_SECONDS):
            for folder in self.copies[entry]:
                try:
                    _download(folder, Path(directory, entry.path))
                except KubeopsError as error:  # noqa: PERF203 - every copy is tried
                    failed.append(f"{folder.label}: {error.what} ({error.seen})")
                else:
                    return folder
        older = [other.path for other in self.entries if other.taken_at < entry.taken_at]
        fix = "fix the error and run again" + (f", or name the previous snapshot, {older[-1]}" if older else "")
        raise KubeopsError(f"no intact copy of {entry.path} could be downloaded", "; ".join(failed), fix)


def read(targets: Sequence[Folder], cluster_name: str) -> Catalog:
    """List each target, and the folders in it: every host's timer uploads to its own."""
    found = Catalog()
    for target in targets:
        for folder in _add(found, target, cluster_name, deeper=True):
            _add(found, folder, cluster_name, deeper=False)
    return found


def _add(found: Catalog, folder: Folder, cluster_name: str, *, deeper: bool) -> Sequence[Folder]:
    """Add a folder's snapshots, or its error. Returns the folders to list next."""
    try:
        folder.check()
        for entry in snapshot_store.named(folder.names()):
            if entry.cluster_name == cluster_name:
                found.copies.setdefault(entry, []).append(folder)
            else:
                found.others.add(entry.cluster_name)
        return folder.folders() if deeper else ()
    except KubeopsError as error:
        found.failed.append(str(error))
        return ()


def _manifest(folder: Folder, name: str) -> dict[str, Any]:
    return snapshot.parse_manifest(name, folder.read(name + snapshot.MANIFEST_SUFFIX))


def _download(folder: Folder, path: Path) -> None:
    manifest = _manifest(folder, path.name)
    stored = manifest.get("stored")
    if not stored:
        raise snapshot.bad(path.name, "manifest", "its manifest does not have the file's hash")
    if files.sha256(str(path)) == stored["sha256"]:
        snapshot.publish(str(path), str(path), manifest)
        return
    free = shutil.disk_usage(path.parent).free
    if free < stored["size"]:
        raise KubeopsError(f"not enough disk space in {path.parent}", f"{free} of {stored['size']} bytes are free")
    partial = path.with_name(path.name + snapshot.PARTIAL_SUFFIX)
    try:
        partial.touch(mode=0o600)
        folder.get(path.name, str(partial))
        size = partial.stat().st_size
        if size != stored["size"]:
            raise KubeopsError("the file is truncated or damaged", f"{size} bytes, its manifest says {stored['size']}")
        if files.sha256(str(partial)) != stored["sha256"]:
            raise KubeopsError("the file is corrupt", "its SHA-256 does not match its manifest")
        files.sync(str(partial))
        snapshot.publish(str(partial), str(path), manifest)
    finally:
        partial.unlink(missing_ok=True)
