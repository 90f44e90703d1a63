# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes and verifies snapshot files, and the manifests next to them."""

from __future__ import annotations

import hashlib
import json
import mmap
import os
import re
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass
from datetime import datetime
from pathlib import Path
from typing import IO, Any

from .._core import clock, files, locks, saved_text
from .._core.background import BackgroundWorker
from .._core.errors import KubeopsError, Refusal
from . import bolt, identity
from .packing import COMPRESSIONS, ENCRYPTIONS

SUFFIX = ".db"
MANIFEST_SUFFIX = ".json"
KEYS_SUFFIX = ".keys"
PARTIAL_SUFFIX = ".partial"
NAME = re.compile(
    r"etcd-(?P<cluster>[A-Za-z0-9._-]+)-(?P<stamp>\d{8}T\d{6}Z)-(?P<schedule>[a-z]+)\.db(\.gz|\.zst)?(\.age|\.enc)?"
)
# The download, the stages of packing, and the stored file.
_PARTIAL_NAME = re.compile(NAME.pattern + r"(\.plain|\.partial\.\d)?\.partial")
LOCK = ".lock"
TRAILER = hashlib.sha256().digest_size
# etcd sends whole pages, whose size is a multiple of this, followed by the hash.
SECTOR = 512
# How long a manifest may exist without its snapshot: clusters that share a directory do not wait for each other.
LONE_SECONDS = 3600
POLL_SECONDS = 0.2
_CHUNK = 1024 * 1024
# The manifest fields that other code reads, with their types.
_SHAPE: dict[str, type] = {
    "cluster_name": str, "revision": int, "raft_index": int, "size": int, "sha256": str, "taken_at": str,
    "keys": dict, "stored": dict, "proof": dict, "member": dict, "encryption_keys": list,
}  # fmt: skip
_FIELDS: dict[str, dict[str, type]] = {
    "keys": {"count": int, "hash": int, "compact_revision": int},
    "stored": {"size": int, "sha256": str},
}


@dataclass(frozen=True)
class Facts:
    """Facts read from a verified snapshot.

    Attributes:
        size: bytes, including the trailing hash.
        sha256: hash of the database, as stored in the trailer.
        proven_by: ``trailer``; ``manifest`` if the trailer is missing; ``pages`` if there is no hash at all.
        kubernetes_uid: UID of the kube-system namespace, unique per cluster; empty if this is not Kubernetes data.
        kubernetes_cas: SHA-256 of the cluster's CA certificates.
        encryption_keys: the keys that an API server needs to read its Secrets, as PROVIDER:NAME.
    """

    size: int
    sha256: str
    proven_by: str
    revision: int
    raft_index: int
    members: dict[str, str]
    kubernetes_uid: str
    kubernetes_cas: tuple[str, ...] = ()
    encryption_keys: tuple[str, ...] = ()

    def as_dict(self) -> dict[str, Any]:
        """Return plain data for results."""
        return asdict(self)


@contextmanager
def exclusive(directory: str, wait: float = 0.0) -> Iterator[None]:
    """Lock the directory, and remove leftovers of interrupted runs.

    wait: seconds to wait for another run's lock before raising Refusal.
    """
    if not directory:  # Path would read it as the working directory
        fix = "set the variable that names it, such as etcd_backup_directory, or remove its line"
        raise Refusal("the directory for snapshots has no value", fix=fix, rule="variables.blank")
    Path(directory).mkdir(mode=0o700, parents=True, exist_ok=True)
    with Path(directory, LOCK).open("a", encoding="ascii") as lock:
        deadline = clock.monotonic() + wait
        while not locks.acquire(lock.fileno()):
            if clock.monotonic() >= deadline:
                raise Refusal(
                    f"another backup is running in {directory}",
                    seen=f"it held {LOCK} there for {wait:g} s" if wait else "",
                    fix="wait for it to finish; if the timer started it, `systemctl stop kubeops-etcd-backup` stops it",
                    rule="snapshots_locked",
                )
            time.sleep(POLL_SECONDS)
        sweep_partial(directory)
        sweep_manifests(directory)
        yield


def sweep_partial(directory: str) -> None:
    """Remove unfinished snapshots; the caller holds the lock. Other programs, such as rclone, use the same suffix."""
    for path in Path(directory).glob(f"*{PARTIAL_SUFFIX}"):
        if _PARTIAL_NAME.fullmatch(path.name):
            path.unlink()


def sweep_manifests(directory: str) -> None:
    """Remove orphaned manifests, except recent ones whose snapshot another run may still be copying.

    This needs no lock, so another run may remove a manifest concurrently.
    """
    for path in Path(directory).glob(f"etcd-*{SUFFIX}*{MANIFEST_SUFFIX}"):
        with suppress(FileNotFoundError):
            age = clock.now().timestamp() - path.lstat().st_mtime
            if age > LONE_SECONDS and NAME.fullmatch(path.stem) and not path.with_name(path.stem).exists():
                files.remove(str(path.with_suffix(KEYS_SUFFIX)))
                path.unlink()


@dataclass(frozen=True)
class Saved:
    """What was written.

    Attributes:
        size: bytes, the trailing hash included.
        sha256: hash of the database, which is what the trailing hash has to be.
        file_sha256: hash of the whole file.
    """

    size: int
    sha256: str
    file_sha256: str


def save(pieces: Iterable[bytes], path: str) -> Saved:
    """Write a stream to path (0600, synced) while checking its hash.

    path is a temporary name that the caller renames. The file is removed after an error.
    """
    try:
        with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb", buffering=0) as file:
            saved = _copy(pieces, file)
            os.fsync(file.fileno())
    except BaseException:
        Path(path).unlink(missing_ok=True)
        raise
    return saved


def _copy(pieces: Iterable[bytes], file: IO[bytes]) -> Saved:
    """Write all chunks, and check that the last 32 bytes are the hash of the rest.

    Hashing and writing run in another thread. Both release the GIL, so the next chunk is received meanwhile.
    """
    digest, pending, size = hashlib.sha256(), bytearray(), 0

    def settle(block: bytes) -> None:
        digest.update(block)
        _write(file, block)

    with BackgroundWorker(settle) as worker:
        for piece in pieces:
            pending += piece
            size += len(piece)
            if len(pending) > _CHUNK:
                worker.put(bytes(memoryview(pending)[:-TRAILER]))
                del pending[:-TRAILER]
        worker.put(bytes(pending[:-TRAILER]))
    trailer = bytes(pending[-TRAILER:])
    _write(file, trailer)
    if size % SECTOR != TRAILER or trailer != digest.digest():
        raise KubeopsError(
            "the snapshot download is incomplete or corrupt",
            seen=f"received {size} bytes, and the trailing SHA-256 does not match the content",
            fix="take it again; if that fails, take it from another member",
            details={"check": "trailer"},
        )
    whole = digest.copy()
    whole.update(trailer)
    return Saved(size, digest.hexdigest(), whole.hexdigest())


def _write(file: IO[bytes], block: bytes) -> None:
    view = memoryview(block)
    while view:
        view = view[file.write(view) :]


def verify(
    path: str, manifest: Mapping[str, Any] | None = None, shown: str = "", *, without_hash: bool = False
) -> Facts:
    """Verify a whole snapshot file; raises KubeopsError with the defect.

    A file without etcd's trailing hash, such as a copy of a member's database, is accepted if a manifest holds its
    hash. With without_hash it is accepted anyway, and only its pages are checked. shown: the name to use in errors if
    path is a temporary copy.
    """
    shown = shown or path
    try:
        with Path(path).open("rb") as file:
            size = os.fstat(file.fileno()).st_size
            proven_by = _expect_size(shown, size, manifest, without_hash=without_hash)
            database = size - TRAILER if proven_by == "trailer" else size
            digest, search = _scan(file, database)
            _expect_hash(shown, digest, file.read(TRAILER).hex(), manifest)
    except FileNotFoundError as error:
        raise missing(shown) from error
    found = pages(path)
    of_kubernetes = (search.uid, search.cas, found.encryption_keys)
    return Facts(size, digest, proven_by, found.revision, found.raft_index, found.members, *of_kubernetes)


def identity_of(path: str) -> identity.Search:
    """Identify the Kubernetes cluster of any etcd database file, even one in use."""
    with Path(path).open("rb") as file:
        return _scan(file, os.fstat(file.fileno()).st_size)[1]


def pages(path: str, *, deep: bool = True) -> bolt.Contents:
    """Walk the database's pages in a snapshot file, see bolt.read; raises KubeopsError when one is damaged."""
    with Path(path).open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
        return bolt.read(data, len(data) // SECTOR * SECTOR, deep=deep)


def _expect_size(path: str, size: int, manifest: Mapping[str, Any] | None, *, without_hash: bool) -> str:
    expected = int(manifest.get("size", 0)) if manifest else 0
    if size == 0:
        raise bad(path, "size", "it is empty")
    if expected and size not in (expected, expected - TRAILER):
        raise bad(path, "size", f"it has {size} bytes, its manifest says {expected}")
    if size % SECTOR == TRAILER:
        return "trailer"
    if size % SECTOR:
        raise bad(
            path, "size", f"{size} bytes is not a valid snapshot size: the file is truncated, or is not a snapshot"
        )
    if manifest and manifest.get("sha256"):
        return "manifest"
    if without_hash:
        return "pages"
    raise KubeopsError(
        f"{path} cannot be used as a snapshot",
        seen="its integrity cannot be verified. It has no trailing SHA-256 (a copy of a member's database has none), "
        "and no manifest with its hash",
        fix="use a snapshot taken by `etcdctl snapshot save` or by this collection. If you have none, accept this "
        "file with without_hash (for the playbook restore_etcd, etcd_restore_without_hash=true)",
        details={"check": "trailer"},
    )


def _scan(file: IO[bytes], size: int) -> tuple[str, identity.Search]:
    """Hash the first size bytes, and search them for the cluster's identity."""
    digest, search = hashlib.sha256(), identity.Search()
    while size > 0:
        chunk = file.read(min(_CHUNK, size))
        if not chunk:
            raise KubeopsError("the snapshot was truncated while it was being read", details={"check": "size"})
        size -= len(chunk)
        digest.update(chunk)
        search.feed(chunk)
    return digest.hexdigest(), search


def _expect_hash(path: str, digest: str, trailer: str, manifest: Mapping[str, Any] | None) -> None:
    wanted = str(manifest.get("sha256", "")) if manifest else ""
    if trailer and digest != trailer:
        raise bad(path, "trailer", "its trailing SHA-256 does not match its content: the file is corrupt")
    if wanted and digest != wanted:
        raise bad(path, "manifest", f"its SHA-256 is {digest}, its manifest says {wanted}")


def missing(path: str) -> KubeopsError:
    """Return the error for a missing snapshot."""
    return KubeopsError(
        f"snapshot {path} does not exist", fix="check the path; etcd_snapshot with state=listed lists the snapshots"
    )


def bad(path: str, check: str, seen: str) -> KubeopsError:
    """Return the error for an unusable snapshot."""
    return KubeopsError(
        f"{path} cannot be used as a snapshot", seen=seen, fix="use another snapshot", details={"check": check}
    )


def read_manifest(path: str) -> dict[str, Any] | None:
    """Return the manifest beside a snapshot, None where there is none; raises KubeopsError when it is unreadable."""
    content = files.read_bytes(path + MANIFEST_SUFFIX)
    return None if content is None else parse_manifest(path, content)


def parse_manifest(path: str, content: bytes) -> dict[str, Any]:
    """Parse a snapshot's manifest (pure); raises KubeopsError if it is malformed."""
    try:
        manifest = json.loads(saved_text.read(content))
    except (ValueError, RecursionError) as error:
        raise bad(path, "manifest", f"its manifest is not valid JSON: {error}") from error
    if not isinstance(manifest, dict):
        raise bad(path, "manifest", "its manifest is not a JSON object")
    wrong = [f"{name} is {json.dumps(manifest[name])[:80]}" for name in _SHAPE if not _has_shape(name, manifest)]
    if wrong:
        raise bad(path, "manifest", f"its manifest is damaged: {', '.join(wrong)}")
    return manifest


def _has_shape(name: str, manifest: Mapping[str, Any]) -> bool:
    """Whether a manifest field is absent or has the right type."""
    value = manifest.get(name)
    if name not in manifest or (name == "proof" and value is None):
        return True
    if name == "taken_at" and value:
        return _is_moment(value)
    fields = _FIELDS.get(name, {}) if value else {}
    known = isinstance(value, _SHAPE[name])
    return known and all(isinstance(manifest[name].get(key), kind) for key, kind in fields.items())


def _is_moment(value: object) -> bool:
    try:
        return isinstance(value, str) and datetime.fromisoformat(value).tzinfo is not None
    except ValueError:
        return False


def publish(partial: str, path: str, manifest: Mapping[str, Any], keys: str = "") -> None:
    """Write manifest and keys, then rename the verified file into place: a packed file is verified by its manifest."""
    files.write_atomic(path + MANIFEST_SUFFIX, json.dumps(manifest, indent=2, sort_keys=True) + "\n", mode=0o600)
    if keys:
        files.write_atomic(path + KEYS_SUFFIX, keys, mode=0o600)
    Path(partial).rename(path)
    files.sync_directory(str(Path(path).parent))


def settle(path: str) -> None:
    """Sync a copied snapshot and its manifest to disk, before older snapshots are pruned."""
    for file in (path, path + MANIFEST_SUFFIX, path + KEYS_SUFFIX):
        if Path(file).exists():
            files.sync(file)
    files.sync_directory(str(Path(path).parent))


def remove(path: str) -> None:
    """Remove a snapshot, then its manifest, so that no manifest is ever lost before its file."""
    files.remove(path)
    files.remove(path + KEYS_SUFFIX)
    files.remove(path + MANIFEST_SUFFIX)


def listed(directory: str) -> list[str]:
    """Return the paths of the snapshots in a directory, packed or not, by name."""
    kinds = {SUFFIX + first + second for first in COMPRESSIONS.values() for second in ENCRYPTIONS.values()}
    return sorted(str(path) for path in Path(directory).glob(f"*{SUFFIX}*") if path.name.endswith(tuple(kinds)))
