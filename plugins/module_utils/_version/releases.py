# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The data on each Kubernetes minor release, and the date of that data (pure).

The data is in release_data. A newer minor version gets the rules of the newest known one, with a warning. KEP-5573
covers cgroup v1, and KEP-4033 the cgroup driver from the CRI: containerd 2.0 and CRI-O 1.28 implement RuntimeConfig,
which the kubelet is planned to require from 1.39 (kubernetes/kubernetes#144484).
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import date
from typing import Any

from .._core import timestamps
from . import given
from .release_data import DATA
from .removals import KNOWN as KNOWN_REMOVALS
from .removals import Removals
from .version import KubeVersion, Minor, numbers

_DAYS = ("released", "maintenance", "end_of_life")
_NUMBERS = ("kernel", "etcd")
_TEXTS = ("latest", "bundled_etcd", "coredns")

AS_OF = date.fromisoformat(DATA["as_of"])

# The oldest minor version of a new cluster.
OLDEST = Minor(1, 33)
# The newest minor version that this collection has run. docs/support.md says the same.
NEWEST_TESTED = Minor(1, 37)
# The oldest minor version of an existing cluster. The release data begins here.
OLDEST_MANAGED = Minor(1, 29)

CGROUP_V1_REFUSED_SINCE = Minor(1, 35)
# ServiceCIDR in networking.k8s.io/v1: https://kep.k8s.io/1880
SERVICE_CIDRS_SINCE = Minor(1, 33)
CONTAINERD_2_WANTED_SINCE = Minor(1, 34)
CONTAINERD_2_REQUIRED_SINCE = Minor(1, 39)
# The release data has the minimum external etcd of each minor's newest patch. These patches raised it, from this value
# (MinExternalEtcdVersion in cmd/kubeadm/app/constants/constants.go, at the tags v1.33.5, v1.33.6, v1.34.1 and v1.34.2).
# 1.31.14 and 1.32.10 are the patch releases of the same day.
ETCD_RAISED = {
    Minor(1, 31): (14, (3, 5, 11)),
    Minor(1, 32): (10, (3, 5, 11)),
    Minor(1, 33): (6, (3, 5, 11)),
    Minor(1, 34): (2, (3, 5, 21)),
}


@dataclass(frozen=True)
class Release:
    """A minor release.

    Attributes:
        released, maintenance, end_of_life: release date, start of maintenance mode, end of life.
        kernel: oldest kernel that kubeadm accepts.
        etcd: oldest external etcd that kubeadm accepts.
        latest: newest patch known, empty where not known.
        bundled_etcd: etcd that kubeadm of the newest patch known runs, empty where not known.
        coredns: CoreDNS likewise.
    """

    minor: Minor
    released: date
    maintenance: date
    end_of_life: date
    kernel: tuple[int, ...]
    etcd: tuple[int, ...]
    latest: str = ""
    bundled_etcd: str = ""
    coredns: str = ""


def _release(minor: str, known: Mapping[str, str]) -> Release:
    released, maintenance, end_of_life = (date.fromisoformat(known[name]) for name in _DAYS)
    latest, bundled_etcd, coredns = (known.get(name, "") for name in _TEXTS)
    kernel, etcd = (numbers(known[name]) for name in _NUMBERS)
    return Release(Minor.parse(minor), released, maintenance, end_of_life, kernel, etcd, latest, bundled_etcd, coredns)


RELEASES: tuple[Release, ...] = tuple(_release(minor, known) for minor, known in DATA["releases"].items())
NEWEST = RELEASES[-1].minor
# The release to suggest.
RECOMMENDED = next(entry.latest for entry in RELEASES if entry.minor == NEWEST_TESTED)


@dataclass(frozen=True)
class Catalogue:
    """The releases known on a given date, oldest first."""

    as_of: date = AS_OF
    releases: tuple[Release, ...] = RELEASES
    removals: Removals = KNOWN_REMOVALS

    def age(self, today: date) -> int:
        """The age of the data in days."""
        return (today - self.as_of).days

    @property
    def newest(self) -> Minor:
        """The newest minor it knows."""
        return self.releases[-1].minor

    def release(self, minor: Minor) -> Release | None:
        """The release data; None for a minor version outside the table."""
        return next((entry for entry in self.releases if entry.minor == minor), None)

    def floors(self, minor: Minor) -> Release:
        """The table's entry, or the nearest one where the minor is not in the table."""
        known = self.release(minor)
        if known is not None:
            return known
        return self.releases[-1] if minor > self.newest else self.releases[0]

    def supported(self, today: date) -> tuple[Minor, ...]:
        """Minors that still get patches on that day, as far as the table knows."""
        return tuple(entry.minor for entry in self.releases if entry.released <= today <= entry.end_of_life)

    def support(self, minor: Minor, today: date | None = None) -> dict[str, str]:
        """Plain data: as_of, age_days, minor, released, maintenance, end_of_life; empty where not known.

        Days are written as YYYY-MM-DD. age_days: the age of the data.
        """
        known = self.release(minor)
        days = {name: str(getattr(known, name)) if known else "" for name in _DAYS}
        age = str(self.age(today)) if today else ""
        return {"as_of": str(self.as_of), "age_days": age, "minor": str(minor), **days}

    def with_overrides(self, data: Mapping[str, Any]) -> Catalogue:
        """The catalogue with newer data merged in.

        data: as_of (YYYY-MM-DD) and releases, a minor to fields of Release; versions are
        text. A minor that is not in the catalogue needs released and end_of_life. removed is
        what Removals.with_overrides takes. Raises ValueError naming the minor and the field.
        """
        data = given.mapping("release_data", data)
        entries = {entry.minor: entry for entry in self.releases}
        for text, fields in given.mapping("releases", data.get("releases")).items():
            minor = Minor.parse(str(text))
            changes = given.mapping(f"releases: {minor}", fields)
            entries[minor] = _overridden(minor, entries.get(minor), self.floors(minor), changes)
        as_of = _day("as_of", data["as_of"]) if data.get("as_of") else self.as_of
        removals = self.removals.with_overrides(given.mapping("removed", data.get("removed")))
        return Catalogue(as_of, tuple(entries[minor] for minor in sorted(entries)), removals)


KNOWN = Catalogue()


def release(minor: Minor) -> Release | None:
    """The release data; None for a minor version outside the table."""
    return KNOWN.release(minor)


def floors(minor: Minor) -> Release:
    """The table's entry, or the nearest one where the minor is not in the table."""
    return KNOWN.floors(minor)


def oldest_external_etcd(version: KubeVersion, catalogue: Catalogue = KNOWN) -> tuple[int, ...]:
    """The oldest external etcd that kubeadm init of this patch release accepts, unless the catalogue overrides it."""
    least = catalogue.floors(version.line).etcd
    raised_in, before = ETCD_RAISED.get(version.line, (0, ()))
    return before if version.patch < raised_in and least == floors(version.line).etcd else least


def cgroup_driver_field(version: str, driver: str) -> dict[str, str]:
    """The kubelet's setting. A kubelet that only asks the runtime is announced to reject it (KEP-4033)."""
    since = CONTAINERD_2_REQUIRED_SINCE
    return {} if numbers(version)[:2] >= (since.major, since.minor) else {"cgroupDriver": driver}


def supported(today: date) -> tuple[Minor, ...]:
    """Minors that still get patches on that day, as far as the table knows."""
    return KNOWN.supported(today)


def _overridden(minor: Minor, known: Release | None, nearest: Release, fields: Mapping[str, Any]) -> Release:
    unknown = sorted(set(fields) - {*_DAYS, *_NUMBERS, *_TEXTS})
    if unknown:
        raise ValueError(
            f"{minor}: {unknown[0]!r} is not a valid field; use one of {', '.join((*_DAYS, *_NUMBERS, *_TEXTS))}"
        )
    changes: dict[str, Any] = {name: _day(f"{minor}: {name}", fields[name]) for name in _DAYS if name in fields}
    changes.update({name: _numbers(f"{minor}: {name}", fields[name]) for name in _NUMBERS if name in fields})
    changes.update({name: _text(f"{minor}: {name}", fields[name]) for name in _TEXTS if name in fields})
    if known is not None:
        return replace(known, **changes)
    missing = [name for name in ("released", "end_of_life") if name not in changes]
    if missing:
        raise ValueError(f"{minor}: {missing[0]} is missing")
    changes.setdefault("maintenance", changes["end_of_life"])
    unsure = {"minor": minor, "latest": "", "bundled_etcd": "", "coredns": ""}
    return replace(nearest, **{**unsure, **changes})


def _day(name: str, value: Any) -> date:
    # YAML parses an unquoted date as a date.
    if isinstance(value, date):
        return value
    try:
        return timestamps.day(str(value))
    except ValueError as error:
        raise ValueError(f"{name} is {value!r}, not a date such as 2026-09-12") from error


def _numbers(name: str, value: Any) -> tuple[int, ...]:
    found = numbers(str(value))
    if not found:
        raise ValueError(f"{name} is {value!r}, not a version such as 3.5.24")
    return found


def _text(name: str, value: Any) -> str:
    try:
        return str(KubeVersion.parse(str(value)))
    except ValueError as error:
        raise ValueError(f"{name}: {error}") from error
