# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A timeline of the end-of-life dates of the running and newer versions (pure)."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date, datetime, timedelta

from ....module_utils._version.releases import KNOWN, Release
from ....module_utils._version.version import KubeVersion, Minor
from . import words
from .model import OK, UNKNOWN, WARNING, Concern, Part, Topic

SOON = timedelta(days=60)


@dataclass(frozen=True)
class Bar:
    """A minor release: the positions of its release, maintenance mode and end of life, in percent."""

    minor: str
    runs: bool
    begin: float
    maintenance: float
    end: float
    end_of_life: str
    ended: bool


@dataclass(frozen=True)
class Support:
    """today: its position on the timeline. as_of: the date of the collection's release data."""

    bars: tuple[Bar, ...]
    today: float
    as_of: str


def topic(part: Part, now: datetime) -> Topic:
    """The support status of the oldest kubelet version."""
    running = sorted({KubeVersion.parse(version) for version in part["kubelets"].values()})
    oldest, today = running[0], now.date()
    known = KNOWN.release(oldest.line)
    figure = " to ".join(dict.fromkeys([str(oldest), str(running[-1])]))
    if not known:
        return Topic(UNKNOWN, figure, "Its end-of-life date is unknown.")
    end, detail = words.day(known.end_of_life), timeline({version.line for version in running}, today)
    if known.end_of_life < today:
        text = f"Kubernetes {known.minor} has been end of life since {end}"
        return Topic(WARNING, figure, f"end of life since {end}", (_upgrade(text),), detail)
    text = f"supported until {end}"
    if known.end_of_life - today > SOON and today <= known.maintenance:
        return Topic(OK, figure, text, (), detail)
    return Topic(WARNING, figure, text, (_upgrade(f"Kubernetes {known.minor} reaches end of life on {end}"),), detail)


def _upgrade(text: str) -> Concern:
    return Concern(WARNING, text, "see the steps with plan_upgrade", "support")


def timeline(running: set[Minor], today: date) -> Support:
    """The running releases, and all newer ones."""
    shown = [release for release in KNOWN.releases if release.minor in running or release.end_of_life >= today]
    begin = min(release.released for release in shown)
    whole = (max(release.end_of_life for release in shown) - begin).days

    def place(day: date) -> float:
        return round(100 * min(max((day - begin).days / whole, 0.0), 1.0), 1)

    def drawn(release: Release) -> Bar:
        return Bar(
            minor=str(release.minor),
            runs=release.minor in running,
            begin=place(release.released),
            maintenance=place(release.maintenance),
            end=place(release.end_of_life),
            end_of_life=words.day(release.end_of_life),
            ended=release.end_of_life < today,
        )

    return Support(tuple(map(drawn, shown)), place(today), words.day(KNOWN.as_of))
