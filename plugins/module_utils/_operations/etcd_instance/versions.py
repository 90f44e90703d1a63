# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which etcd version changes are safe (pure).

Sources: _version/etcd.py, https://etcd.io/blog/2022/postmortem/ (data inconsistency in 3.5.0 to 3.5.2), and
https://etcd.io/docs/v3.6/downgrades/downgrading-etcd/ (a downgrade has to be announced to the cluster).
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from ..._core.plan import Refused
from ..._version import etcd
from ..._version.version import find_release

Version = tuple[int, int, int]
parse = find_release

WITHOUT_EXPERIMENTAL = (3, 7)


def refusals(
    running: Mapping[str, Version], cluster: Version | None, wanted: Version, settings: Iterable[str]
) -> list[Refused]:
    """Return the reasons why this version must not be started in this cluster.

    running: version by member, including stopped ones; empty for a new cluster. cluster: the cluster version; None if
    no member reports it. settings: setting names, as flags without dashes or as environment variables.
    """
    found = [
        *_broken(wanted),
        *_experimental(wanted, settings),
        *_downgrade(cluster or min(running.values(), default=None), wanted),
    ]
    for member, version in sorted(running.items()):
        found += _step(member, version, wanted)
    return found


def _broken(wanted: Version) -> list[Refused]:
    if not etcd.is_corrupting(wanted):
        return []
    evidence = f"etcd {etcd.shown(wanted)} has a known bug that causes data inconsistency between members"
    return [
        Refused("etcd_version_broken", evidence, "etcd_version", f"use {etcd.shown(etcd.OLDEST_BEFORE[3, 6])} or later")
    ]


def _experimental(wanted: Version, settings: Iterable[str]) -> list[Refused]:
    names = sorted(name for name in settings if "experimental" in name.lower())
    if wanted[:2] < WITHOUT_EXPERIMENTAL or not names:
        return []
    return [
        Refused(
            "etcd_experimental_flags",
            f"etcd {etcd.shown(wanted)} does not support {', '.join(names)} and would not start",
            "etcd_settings",
            "switch to the non-experimental replacements (some are now --feature-gates) while still on 3.6",
        )
    ]


def experimental(settings: Iterable[str]) -> list[str]:
    """Return the settings that 3.7 removes, to warn before an upgrade fails on them."""
    return sorted(name for name in settings if "experimental" in name.lower())


def _downgrade(cluster: Version | None, wanted: Version) -> list[Refused]:
    """A member can be downgraded until all are upgraded: the data changes only when the cluster version rises."""
    if cluster is None or wanted[:2] >= cluster[:2]:
        return []
    return [
        Refused(
            "etcd_downgrade",
            f"the cluster version is {etcd.shown(cluster)}, and {etcd.shown(wanted)} is an older minor version",
            "etcd_version",
            "stay on the current minor version, enable the downgrade first (etcdctl downgrade enable "
            f"{etcd.shown(wanted)}), or restore a snapshot taken by the older version",
        )
    ]


def _step(member: str, version: Version, wanted: Version) -> list[Refused]:
    seen = f"{member} has {etcd.shown(version)}"
    if etcd.skips_minor(version, wanted):
        evidence = f"{seen}, and {etcd.shown(wanted)} is more than one minor version ahead"
        fix = f"upgrade to {version[0]}.{version[1] + 1} first"
        return [Refused("etcd_one_minor_at_a_time", evidence, "etcd_version", fix)]
    needed = etcd.needed_before(version, wanted)
    if needed:
        evidence = f"{seen}; the upgrade to {wanted[0]}.{wanted[1]} requires {etcd.shown(needed)} or later"
        fix = f"upgrade all members to {etcd.shown(needed)} or a later {needed[0]}.{needed[1]} first"
        return [Refused("etcd_floor", evidence, "etcd_version", fix)]
    return []
