# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether etcd has quorum, from the reports of all its hosts."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Mapping, Sequence
from typing import Any

from ....module_utils._etcd.quorum import likely_voters, quorum


def etcd_rescue_quorum(hosts: Iterable[Mapping[str, Any]]) -> dict[str, Any]:
    """Return the members that respond, and those with quorum.

    A member that was started on an empty disk may have bootstrapped a cluster with its own quorum. So only a quorum of
    the largest cluster known to any member or disk counts.

    A running member that could not be queried may be part of a quorum, unless its metrics show that it has no leader.
    So may members whose hosts are not in the inventory.
    """
    looked_at = list(hosts)
    views = {host["host"]: host["asked"] for host in looked_at if "quorum_lost" in (host.get("asked") or {})}
    disks = [host.get("disk") or {} for host in looked_at]
    known = max([0, *(int(view.get("voters", 0)) for view in views.values()), *map(_voters, disks)])
    led = [host for host, view in views.items() if not view["quorum_lost"] and int(view["voters"]) >= quorum(known)]
    unasked = {
        host["host"]: str((host.get("asked") or {}).get("msg", "it was not queried"))
        for host in looked_at
        if _may_be_led(host.get("disk") or {}) and host["host"] not in views
    }
    here = {host.get("name", host["host"]) for host in looked_at}
    peers = {host["peer_url"] for host in looked_at if "peer_url" in host}
    lists = [*views.values(), *disks]
    elsewhere = sorted({name for seen in lists for name in _elsewhere(seen, here)})
    if peers and not elsewhere:
        lists = [{**disk, "members": all_members(disk)} for disk in disks]
        elsewhere = sorted({name for seen in lists for name in _elsewhere(seen, here | peers)})
    return {"answering": list(views), "quorum": led, "unasked": unasked, "elsewhere": elsewhere}


def all_members(disk: Mapping[str, Any]) -> list[str]:
    """Return the members that a disk lists: by name, or else by peer URL."""
    return [*disk.get("members", ()), *disk.get("unnamed_peers", ())]


def unconfirmed(elsewhere: Sequence[str], gone: Collection[str], here: Collection[str]) -> list[str]:
    """Return the members not confirmed as lost. One known only by its peer URL may have any unused name."""
    left = [name for name in elsewhere if name not in gone]
    unnamed = [name for name in left if "://" in name]
    unused = {name for name in gone if "://" not in name} - {*elsewhere, *here}
    return [] if left == unnamed and len(unused) >= len(unnamed) else left


def _elsewhere(seen: Mapping[str, Any], here: Container[str]) -> list[str]:
    """Return the members on other hosts, if they could form a quorum."""
    others = [name for name in seen.get("members", []) if name not in here]
    return others if len(others) >= quorum(_voters(seen)) else []


def _voters(seen: Mapping[str, Any]) -> int:
    return likely_voters(int(seen.get("voters", 0)), len(seen.get("members", [])))


def _may_be_led(disk: Mapping[str, Any]) -> bool:
    return bool(disk.get("running")) and disk.get("has_leader") is not False
