# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and checks the pages of a memory-mapped bbolt database, the format of etcd snapshots.

Layout of the pages: https://github.com/etcd-io/bbolt/blob/main/internal/common/page.go and meta.go beside it.
"""

from __future__ import annotations

import json
import mmap
import struct
from array import array
from dataclasses import dataclass
from itertools import accumulate
from operator import add

from .._core import grpc
from .._core.errors import KubeopsError
from . import envelope

# Release mapped memory after this many pages, so that a large file does not stay resident.
_RELEASE = 256
MAGIC = 0xED0CDAED
FORMAT = 2
BRANCH, LEAF, META = 1, 2, 4
BUCKET = 1  # flag of a leaf element whose value is a bucket
_PAGE = struct.Struct("<QHHI")  # id, flags, count, overflow
_META = struct.Struct("<IIIIQQQQQ")  # magic, version, page size, flags, root, sequence, freelist, pages, transaction
_CHECKSUM = struct.Struct("<Q")
_BRANCH_ELEMENT = struct.Struct("<IIQ")  # offset of the key, its size, page
_LEAF_ELEMENT = struct.Struct("<IIII")  # flags, offset of the key, sizes of key and value
_BUCKET = struct.Struct("<QQ")  # root page (0: the bucket's page follows at once), sequence
_REVISION = struct.Struct(">Q")
_REVISION_SIZES = (17, 18)  # main, "_", sub; a deleted key has "t" behind it
# Fields of KeyValue in https://github.com/etcd-io/etcd/blob/main/api/mvccpb/kv.proto. A deleted key has no value.
_KEY, _VALUE = 1, 5
_SECRETS = b"/secrets/"
# The key comes first, so this many bytes show whether it is a Secret's, with any --etcd-prefix.
_KEY_BYTES = 256


@dataclass(frozen=True)
class Meta:
    """The current meta page. Sizes are in bytes; root and pages count pages."""

    page_size: int
    root: int
    pages: int
    transaction: int


@dataclass(frozen=True)
class Contents:
    """Facts read from the database's pages.

    Attributes:
        pages: pages in use by the tree.
        revision: newest revision of any key, 0 in an empty store.
        raft_index: consistent index, the last raft entry that the database holds.
        members: names of the cluster's members by id (hexadecimal). voters: how many of them have a vote.
        encryption_keys: the keys that current Secrets are encrypted with. Only a deep walk finds all of them.
        unnamed_peers: a peer URL of each member that has no name.
    """

    page_size: int
    pages: int
    revision: int
    raft_index: int
    members: dict[str, str]
    voters: int
    encryption_keys: tuple[str, ...] = ()
    unnamed_peers: tuple[str, ...] = ()


class _DamageError(Exception):
    """A page is corrupt."""


def read(data: mmap.mmap, size: int, *, deep: bool = True) -> Contents:
    """Walk every page of the tree in the first size bytes; raises KubeopsError at the first corruption.

    Without deep, only the headers of key-value pages are read. That is enough if a hash has just confirmed that the
    file is what etcd sent.
    """
    try:
        meta = _meta(data, size)
        walk = _Walk(data, meta, deep)
        walk.tree(meta.root, ())
    except (_DamageError, struct.error, ValueError, IndexError) as error:
        raise KubeopsError(
            "the snapshot's database pages are corrupt",
            seen=str(error),
            fix="use another snapshot",
            details={"check": "pages"},
        ) from error
    if "key" not in walk.buckets:
        raise KubeopsError(
            "the file is a bbolt database, but not an etcd snapshot",
            seen=f"its buckets are {sorted(walk.buckets)}", fix="use an etcd snapshot", details={"check": "pages"},
        )  # fmt: skip
    keys = tuple(sorted({*walk.secrets.values()} - {envelope.IDENTITY}))
    peers = tuple(sorted(walk.unnamed_peers))
    return Contents(meta.page_size, walk.used, walk.revision, walk.raft_index, walk.members, walk.voters, keys, peers)


def values(data: mmap.mmap, prefixes: tuple[bytes, ...]) -> dict[bytes, bytes]:
    """Return the current value of every key with one of the prefixes, from a database that has passed read()."""
    meta = _meta(data, len(data))
    walk = _Walk(data, meta, deep=True, prefixes=prefixes)
    walk.tree(meta.root, ())
    return {key: value for key, value in walk.values.items() if value}


def _meta(data: mmap.mmap, size: int) -> Meta:
    """Return the meta page with the highest transaction. etcd writes both into a snapshot, so both must be valid."""
    first = _one_meta(data, 0, size)
    second = _one_meta(data, first.page_size, size)
    newest = max(first, second, key=lambda meta: meta.transaction)
    if newest.pages * newest.page_size > size:
        raise _DamageError(f"{newest.pages} pages of {newest.page_size} bytes do not fit into {size} bytes: truncated")
    return newest


def _one_meta(data: mmap.mmap, offset: int, size: int) -> Meta:
    if size < offset + _PAGE.size + _META.size + _CHECKSUM.size:
        raise _DamageError(f"{size} bytes are too short for a database")
    start = offset + _PAGE.size
    end = start + _META.size
    magic, version, page_size, __, root, __, __, pages, transaction = _META.unpack(data[start:end])
    if magic != MAGIC:
        raise _DamageError(f"not a bbolt database: magic number {magic:#x} at byte {start}, expected {MAGIC:#x}")
    if version != FORMAT or page_size < 1024 or page_size & (page_size - 1):
        raise _DamageError(f"unsupported format {version} with a page size of {page_size} bytes")
    (checksum,) = _CHECKSUM.unpack(data[end : end + _CHECKSUM.size])
    if checksum != _fnv64a(data[start:end]):
        raise _DamageError(f"the checksum of the meta page at byte {offset} is wrong")
    if _PAGE.unpack_from(data, offset)[1] != META:
        raise _DamageError(f"the page at byte {offset} is not marked as a meta page")
    return Meta(page_size, root, pages, transaction)


def _fnv64a(data: bytes) -> int:
    value = 0xCBF29CE484222325
    for byte in data:
        value = (value ^ byte) * 0x100000001B3 & 0xFFFFFFFFFFFFFFFF
    return value


class _Walk:
    """Walks the bucket tree once and collects the fields of Contents."""

    def __init__(self, data: mmap.mmap, meta: Meta, deep: bool, prefixes: tuple[bytes, ...] = ()) -> None:
        self.data = data
        self.deep = deep
        self.meta = meta
        self.seen = bytearray(meta.pages)
        self.used = 0
        self.visited = 0
        self.buckets: set[str] = set()
        self.revision = 0
        self.raft_index = 0
        self.members: dict[str, str] = {}
        self.voters = 0
        self.unnamed_peers: list[str] = []
        self.secrets: dict[bytes, str] = {}
        self.prefixes = prefixes
        self.values: dict[bytes, bytes] = {}

    def tree(self, root: int, path: tuple[str, ...]) -> None:
        """Check a bucket's pages from its root; path is the bucket's name."""
        pending = [root]
        last = True  # the last page comes off the stack first, and has the newest revision
        while pending:
            page = pending.pop()
            self.visited += 1
            if not self.visited % _RELEASE:
                self.data.madvise(mmap.MADV_DONTNEED)
            flags, offset, count, limit = self._page(page)
            if flags == BRANCH:
                pending += self._children(page, offset, count, limit)
            elif flags == LEAF:
                if self.deep or last or path != ("key",):
                    self._leaf(f"page {page}", offset, count, limit, path)
                last = False
            else:
                raise _DamageError(f"page {page} is in the tree, but has flags {flags:#x}")

    def _page(self, page: int) -> tuple[int, int, int, int]:
        if not 2 <= page < self.meta.pages:
            raise _DamageError(f"reference to page {page}, but the database has {self.meta.pages} pages")
        offset = page * self.meta.page_size
        number, flags, count, overflow = _PAGE.unpack_from(self.data, offset)
        if number != page:
            raise _DamageError(f"page {page} has the page ID {number} in its header")
        if page + overflow >= self.meta.pages:
            raise _DamageError(f"page {page} has {overflow} overflow pages, which extend past the end of the database")
        taken = slice(page, page + overflow + 1)
        if any(self.seen[taken]):
            raise _DamageError(f"page {page} is used twice")
        self.seen[taken] = b"\1" * (overflow + 1)
        self.used += overflow + 1
        return flags, offset, count, offset + (overflow + 1) * self.meta.page_size

    def _children(self, page: int, offset: int, count: int, limit: int) -> list[int]:
        if not count:
            raise _DamageError(f"branch page {page} is empty")
        children, previous = [], b""
        for index in range(count):
            start = offset + _PAGE.size + index * _BRANCH_ELEMENT.size
            position, size, child = _BRANCH_ELEMENT.unpack_from(self.data, start)
            key = self._bytes(f"page {page}", start + position, size, limit)
            if index and key <= previous:
                raise _DamageError(f"the keys of page {page} are out of order")
            children.append(child)
            previous = key
        return children

    def _leaf(self, where: str, offset: int, count: int, limit: int, path: tuple[str, ...]) -> None:
        """Check a leaf's elements column by column, because a large database has millions."""
        first = offset + _PAGE.size
        if first + count * _LEAF_ELEMENT.size > limit:
            raise _DamageError(f"{where} declares {count} elements, more than fit into it")
        numbers = array("I", self.data[first : first + count * _LEAF_ELEMENT.size])
        flags, key_sizes, value_sizes = numbers[0::4], numbers[2::4], numbers[3::4]
        starts = self._starts(where, first, numbers[1::4], key_sizes, value_sizes, limit)
        keys = [self.data[start : start + size] for start, size in zip(starts, key_sizes)]
        if keys != sorted(set(keys)):
            raise _DamageError(f"the keys of {where} are out of order")
        if path == ("key",):
            self._revisions(where, keys, flags)
            if self.data.find(_SECRETS, first, limit) >= 0:
                self._secrets(list(map(add, starts, key_sizes)), value_sizes)
            if any(self.data.find(prefix, first, limit) >= 0 for prefix in self.prefixes):
                self._values(list(map(add, starts, key_sizes)), value_sizes)
            return
        for key, flag, start, key_size, value_size in zip(keys, flags, starts, key_sizes, value_sizes):
            if flag == BUCKET:
                self._bucket(key, start + key_size, value_size, path)
            elif flag:
                raise _DamageError(f"{where} has an element with flags {flag:#x}")
            else:
                self._value(path, key, start + key_size, value_size)

    def _starts(
        self, where: str, first: int, positions: array[int], keys: array[int], values: array[int], limit: int
    ) -> list[int]:
        """Return the key offsets. bbolt writes keys and values contiguously, so every offset is predictable."""
        sizes = list(map(add, keys, values))
        begin = first + len(sizes) * _LEAF_ELEMENT.size
        starts = list(accumulate(sizes, initial=begin))
        end = starts.pop()
        offsets = list(map(add, positions, range(first, begin, _LEAF_ELEMENT.size)))
        if end > limit or not all(keys) or offsets != starts:
            raise _DamageError(f"{where} has elements at invalid offsets")
        return starts

    def _revisions(self, where: str, keys: list[bytes], flags: array[int]) -> None:
        if any(flags):
            raise _DamageError(f"{where} has elements that are not plain values")
        if any(len(key) not in _REVISION_SIZES or key[8:9] != b"_" for key in keys):
            raise _DamageError(f"{where} has a key that is not a revision")
        if keys:
            self.revision = max(self.revision, _REVISION.unpack_from(keys[-1])[0])

    def _secrets(self, starts: list[int], sizes: array[int]) -> None:
        """Note the encryption key of each Secret. Pages are visited newest first, so the first revision seen counts."""
        for start, size in zip(reversed(starts), reversed(sizes)):
            if self.data.find(_SECRETS, start, start + min(size, _KEY_BYTES)) >= 0:
                stored = self.data[start : start + size]
                self.secrets.setdefault(grpc.field(stored, _KEY), envelope.key_of(grpc.field(stored, _VALUE)))

    def _values(self, starts: list[int], sizes: array[int]) -> None:
        for start, size in zip(reversed(starts), reversed(sizes)):
            stored = self.data[start : start + size]
            if (key := grpc.field(stored, _KEY)).startswith(self.prefixes):
                self.values.setdefault(key, grpc.field(stored, _VALUE))

    def _bucket(self, key: bytes, start: int, size: int, path: tuple[str, ...]) -> None:
        name = key.decode("utf-8", "replace")
        if size < _BUCKET.size:
            raise _DamageError(f"bucket {name} is truncated")
        if not path:
            self.buckets.add(name)
        (root, __) = _BUCKET.unpack_from(self.data, start)
        if root:
            self.tree(root, (*path, name))
            return
        inline = start + _BUCKET.size
        __, flags, count, __ = _PAGE.unpack_from(self.data, inline)
        if flags != LEAF:
            raise _DamageError(f"bucket {name} has flags {flags:#x}")
        self._leaf(f"bucket {name}", inline, count, start + size, (*path, name))

    def _value(self, path: tuple[str, ...], key: bytes, start: int, size: int) -> None:
        value = self.data[start : start + size]
        if path == ("meta",) and key == b"consistent_index":
            self.raft_index = int.from_bytes(value, "big")
        elif path == ("members",):
            member = json.loads(value)
            self.members[key.decode("ascii")] = str(member.get("name", ""))
            self.voters += not member.get("isLearner", False)
            if not member.get("name"):
                self.unnamed_peers += (member.get("peerURLs") or [])[:1]

    def _bytes(self, where: str, start: int, size: int, limit: int) -> bytes:
        if start + size > limit:
            raise _DamageError(f"{where} has a key of {size} bytes past its end")
        return self.data[start : start + size]
