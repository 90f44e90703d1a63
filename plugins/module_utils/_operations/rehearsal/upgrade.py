# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks etcd's version and member list before an upgrade is rehearsed (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ..._core.finding import ERROR, WARNING, Finding
from ..._version import etcd, floors
from ..._version.releases import oldest_external_etcd
from ..._version.version import KubeVersion, numbers

RULE = "rehearsal"


def etcd_findings(members: Mapping[str, str], brought: str, version: str, *, external: bool) -> Iterator[Finding]:
    """Yield findings for members that are too old for this Kubernetes version, or for an upgrade to its etcd.

    members: versions by name. brought: the new etcd image tag.
    """
    least, target = oldest_external_etcd(KubeVersion.parse(version)), numbers(brought.partition("-")[0])
    patches = etcd.OLDEST_BEFORE.values()
    for name, text in sorted(members.items()):
        running = numbers(text)
        why, fix = floors.too_old(running, least) if external else floors.stops(running, [target], patches)
        if etcd.is_corrupting(running):
            why, fix = f"etcd {text} can corrupt its data", "upgrade etcd within 3.5 first (docs/upgrades.md)"
        if why:
            yield Finding(f"{RULE}.etcd_version", ERROR, f"member {name}: {why}", fix)
        elif max(running, target) < least and not external:
            # A pinned image stays. kubeadm checks only an external etcd: ExternalEtcdVersionCheck in app/preflight.
            why = f"etcd {text} is pinned, and older than {etcd.shown(least)}, which kubeadm asks of an external etcd"
            fix = f"upgrade etcd to {etcd.shown(least)} or newer (docs/upgrades.md)"
            yield Finding(f"{RULE}.etcd_version", WARNING, f"member {name}: {why}", fix)


def returning(members: Mapping[str, str], stored: Mapping[str, str]) -> Iterator[Finding]:
    """Yield findings for removed members that remain in the store that etcd 3.6 reads, see _version/etcd.py.

    members: names by decimal ID, from the member list. stored: names by hexadecimal ID, from the database.
    """
    known = {int(member_id) for member_id in members}
    for member_id, name in sorted(stored.items()):
        if int(member_id, 16) not in known:
            member = name or member_id
            yield Finding(
                f"{RULE}.members",
                ERROR,
                f"the removed member {member} would reappear after the etcd upgrade, and count towards quorum",
                "upgrade etcd to the newest 3.5 first (docs/upgrades.md)",
            )
