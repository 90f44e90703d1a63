# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures what takes the space in an etcd database. Reads only, needs no quorum, and keeps no values.

The quota limits the size of the database file: live data, old revisions, and free pages. A compaction turns old
revisions into free pages, and a defragmentation removes those from the file.
https://etcd.io/docs/v3.6/op-guide/maintenance/
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

from .._core import clock
from .gateway import Gateway

MIB, GIB = 2**20, 2**30
# DefaultQuotaBytes, and MaxQuotaBytes above which etcd warns, in server/storage/quota.go.
DEFAULT_QUOTA, LARGEST_QUOTA = 2 * GIB, 8 * GIB
# Above this share of the quota, a database needs attention.
HIGH = 0.8
# With less room than this share of the quota, or than this many bytes, the alarm would return at once.
ROOM_SHARE, ROOM_BYTES = 0.05, 32 * MIB
HISTORY, LIVE = "history", "live"
SECONDS = 15.0
LARGEST = 5
PREFIX, OTHER = b"/registry/", "keys outside /registry"
# A page grows while its values are small. A value may have 1.5 MiB.
FIRST_PAGE, LARGEST_PAGE, PAGE_BYTES = 8, 256, 4 * MIB
# Stored with each key: its revisions, and bbolt's element header. A defragmentation fills pages to 90 %.
KEY_OVERHEAD, PAGE_FILL = 64, 0.9
# Resources that are stored under another name (SpecialDefaultResourcePrefixes in pkg/kubeapiserver).
RENAMED = {
    "minions": "nodes",
    "controllers": "replicationcontrollers",
    "ingress": "ingresses",
    "services/specs": "services",
    "services/endpoints": "endpoints",
}


@dataclass(frozen=True)
class Share:
    """The live objects of a resource, a namespace, or a resource in a namespace. size: in bytes."""

    resource: str
    namespace: str
    size: int
    count: int

    def __str__(self) -> str:
        where = f"namespace {self.namespace}" if self.namespace else ""
        objects = f"{self.count} object{'s' if self.count != 1 else ''}"
        return f"{' in '.join(filter(None, (self.resource, where)))}: {in_words(self.size)} ({objects})"


@dataclass(frozen=True)
class Usage:
    """One member's database. Sizes are in bytes.

    quota: 0 if it is disabled. size: of the file. in_use: without free pages. live: the newest revision of all keys.
    resources, namespaces, places (a resource in a namespace): the largest ones, the largest first.
    complete: False if the time ran out. Then live and resources are extrapolated, and the others are lower bounds.
    """

    quota: int
    size: int
    in_use: int
    live: int = 0
    keys: int = 0
    resources: tuple[Share, ...] = ()
    namespaces: tuple[Share, ...] = ()
    places: tuple[Share, ...] = ()
    complete: bool = True

    @property
    def needed(self) -> int:
        """The estimated size after a compaction and a defragmentation."""
        return min(self.in_use, int((self.live + self.keys * KEY_OVERHEAD) / PAGE_FILL))

    def as_dict(self) -> dict[str, Any]:
        """Return plain data for results."""
        return {name: list(value) if isinstance(value, tuple) else value for name, value in asdict(self).items()}

    @classmethod
    def from_dict(cls, data: Mapping[str, Any]) -> Usage:
        """The reverse of as_dict."""
        shares = {name: tuple(Share(**share) for share in data[name]) for name in ("resources", "namespaces", "places")}
        return cls(**{**data, **shares})


def quota_of(flag: str) -> int:
    """The quota for a value of quota-backend-bytes; 0 if that disables it, or is no number (pure)."""
    return (int(flag or 0) or DEFAULT_QUOTA) if (flag or "0").isdecimal() else 0


def is_full(size: int, quota: int) -> bool:
    """Whether a database of this size leaves no room for writes (pure). quota: 0 if it is disabled or unknown."""
    return bool(quota) and quota - size < min(ROOM_SHARE * quota, ROOM_BYTES)


def cause(usage: Usage) -> str:
    """LIVE if the database would stay near its quota without its history, else HISTORY (pure)."""
    return LIVE if usage.quota and usage.needed >= HIGH * usage.quota else HISTORY


def suggested_quota(usage: Usage) -> int:
    """A quota with room to grow: twice as much, at least etcd's default, and in small steps above its limit (pure)."""
    now = max(usage.quota, usage.needed)
    wanted = max(DEFAULT_QUOTA, min(2 * now, LARGEST_QUOTA), now + DEFAULT_QUOTA if now > HIGH * LARGEST_QUOTA else 0)
    return -(-wanted // GIB) * GIB


def describe(usage: Usage) -> str:
    """One sentence about the live data and where it is (pure)."""
    live = f"live data takes {'' if usage.complete else 'about '}{in_words(usage.live)}"
    quota = f" of the quota of {in_words(usage.quota)}" if usage.quota else ""
    named = [share for share in usage.places if share.size * 100 >= usage.live]
    return f"{live}{quota}" + (f"; the largest: {', '.join(map(str, named))}" if named else "")


def in_words(size: int) -> str:
    """A size such as 61.5 MiB (pure)."""
    return f"{size / GIB:.1f} GiB" if size >= GIB else f"{size / MIB:.1f} MiB"


def measure(etcd: Gateway, seconds: float = SECONDS) -> Usage:
    """Read one member's sizes and live keys. No request starts after `seconds`; raises KubeopsError if one fails."""
    deadline, status = clock.monotonic() + seconds, etcd.status()
    quota, scans, complete = etcd.quota(), [], False
    for scan in _scans(etcd):
        scans.append(scan)
        if clock.monotonic() >= deadline:
            break
    else:
        # In turns, so that every resource has a sample when the time is up.
        pending = deque(scan for scan in scans if scan.more)
        while pending and clock.monotonic() < deadline:
            scan = pending.popleft()
            if scan.read(etcd).more:
                pending.append(scan)
        complete = not pending
    return _summed(scans, quota, status, complete=complete)


def directory_of(key: bytes) -> bytes:
    """The start that all keys of this key's resource share; the key itself if it is in no directory (pure)."""
    parts = key[len(PREFIX) :].split(b"/")
    depth = 2 if b"." in parts[0] or parts[0] == b"services" else 1
    return PREFIX + b"/".join(parts[:depth]) + b"/" if len(parts) > depth else key


def resource_of(directory: bytes) -> str:
    """The name that kubectl knows, such as certificates.cert-manager.io (pure)."""
    name = directory[len(PREFIX) :].strip(b"/").decode("utf-8", "replace")
    return RENAMED.get(name) or ".".join(reversed(name.split("/")))


@dataclass
class _Scan:
    """The progress through the keys of one resource. sizes, counts: by namespace."""

    resource: str
    directory: bytes
    start: bytes
    end: bytes
    page: int = FIRST_PAGE
    remaining: int = 0
    sizes: Counter[str] = field(default_factory=Counter)
    counts: Counter[str] = field(default_factory=Counter)

    @property
    def more(self) -> bool:
        return self.remaining > 0

    def read(self, etcd: Gateway) -> _Scan:
        found, count = etcd.sizes(self.start, self.end, self.page)
        for key, size in found:
            first, slash, __ = key[len(self.directory) :].partition(b"/")
            namespace = first.decode("utf-8", "replace") if slash and self.directory else ""
            self.sizes[namespace] += len(key) + size
            self.counts[namespace] += 1
            self.start = key + b"\0"
        self.remaining = count - len(found) if found else 0
        largest = max((size for __, size in found), default=0)
        self.page = max(FIRST_PAGE, min(2 * self.page, LARGEST_PAGE, PAGE_BYTES // (largest + 1)))
        return self

    def total(self) -> Share:
        size, count = sum(self.sizes.values()), sum(self.counts.values())
        return Share(self.resource, "", size + size * self.remaining // max(count, 1), count + self.remaining)


def _scans(etcd: Gateway) -> Iterator[_Scan]:
    """Find each resource by its first key, and read its first page."""
    start, end = PREFIX, _after(PREFIX)
    yield _Scan(OTHER, b"", b"\0", start).read(etcd)
    yield _Scan(OTHER, b"", end, b"\0").read(etcd)
    while first := etcd.sizes(start, end, 1)[0]:
        directory = directory_of(first[0][0])
        start = _after(directory)
        yield _Scan(resource_of(directory), directory, directory, start).read(etcd)


def _after(directory: bytes) -> bytes:
    return directory[:-1] + b"0" if directory.endswith(b"/") else directory + b"\0"


def _summed(scans: list[_Scan], quota: int, status: Mapping[str, Any], *, complete: bool) -> Usage:
    totals = [scan.total() for scan in scans]
    places = [Share(scan.resource, name, scan.sizes[name], scan.counts[name]) for scan in scans for name in scan.sizes]
    return Usage(
        quota=quota,
        size=int(status.get("dbSize", 0)),
        in_use=int(status.get("dbSizeInUse", 0)),
        live=sum(share.size for share in totals),
        keys=sum(share.count for share in totals),
        resources=_largest(totals),
        namespaces=_largest(
            [Share("", place.namespace, place.size, place.count) for place in places if place.namespace]
        ),
        places=_largest(places),
        complete=complete,
    )


def _largest(shares: list[Share]) -> tuple[Share, ...]:
    sizes: Counter[tuple[str, str]] = Counter()
    counts: Counter[tuple[str, str]] = Counter()
    for share in shares:
        sizes[share.resource, share.namespace] += share.size
        counts[share.resource, share.namespace] += share.count
    return tuple(Share(*name, size, counts[name]) for name, size in sizes.most_common(LARGEST) if size)
