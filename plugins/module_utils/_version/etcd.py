# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which etcd version may be upgraded to which, for every etcd of this collection (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from .release_data import DATA
from .version import numbers

Version = tuple[int, ...]

# https://etcd.io/docs/v3.5/op-guide/data_corruption/
CORRUPTING = ((3, 5, 0), (3, 5, 2))
# Minor -> the oldest release of the previous minor from which the upgrade guide allows an upgrade. Older ones can bring
# back removed members (https://github.com/etcd-io/etcd/issues/20793).
OLDEST_BEFORE: Mapping[Version, Version] = {
    numbers(minor): numbers(release) for minor, release in DATA["etcd_upgrades"].items()
}


def shown(version: Version) -> str:
    """As people write it."""
    return ".".join(map(str, version))


def is_corrupting(version: Version) -> bool:
    """Whether it can lose consistency between members."""
    return CORRUPTING[0] <= version <= CORRUPTING[1]


def skips_minor(running: Version, wanted: Version) -> bool:
    """Whether a minor would be skipped."""
    return wanted[:2] > (running[0], running[1] + 1)


def needed_before(running: Version, wanted: Version) -> Version:
    """The release that every member has to run first; () where the step may be taken."""
    oldest = OLDEST_BEFORE.get(wanted[:2], ())
    return oldest if running[:2] == oldest[:2] and running < oldest else ()


def image_tag(version: Version) -> str:
    """The tag of a release in Kubernetes' registry, whose suffix is the image's build number."""
    return f"{shown(version)}-0"


def with_intermediate(images: Iterable[str]) -> list[str]:
    """kubeadm's image references, and the etcd patch release that an upgrade to its etcd installs first."""
    found = list(images)
    for name, __, tag in [image.rpartition(":") for image in found]:
        if name.endswith("/etcd") and (needed := OLDEST_BEFORE.get(numbers(tag)[:2])):
            found.append(f"{name}:{image_tag(needed)}")
    return found
