# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the newest backup on the targets, from a node that uploads to them. Downloads only manifests."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core import clock
from ..._core.runner import Runner
from ..._etcd import backup_age, retention
from ..._etcd.ship import catalog, ship
from ..._etcd.ship.proxy import Proxy
from . import backups


def look(runner: Runner, options: Mapping[str, Any]) -> dict[str, Any]:
    """Return the newest backup, or None, and the errors of targets. options: target_credentials of node_health."""
    targets = [ship.target_of(entry, "", runner, Proxy.of(options)) for entry in options["targets"]]
    found = catalog.read(targets, options["cluster_name"])
    dated = [entry for entry in found.entries if not retention.is_postdated(entry.taken_at, clock.now())]
    rows = {"newest": dated[-1], "before_migration": _before_migration(found, dated)} if dated else {"newest": None}
    return {**{name: entry and _described(found, entry) for name, entry in rows.items()}, "failed": found.failed}


def _before_migration(found: catalog.Catalog, dated: Sequence[retention.Entry]) -> retention.Entry | None:
    """If the newest is from the middle of a migration, the last one before. Bisects: a manifest costs a request."""
    before, during, asked = -1, len(dated), len(dated) - 1
    while during - before > 1:
        if retention.MIGRATING in retention.flaws(found.manifest(dated[asked])):
            during = asked
        else:
            before = asked
        asked = (before + during) // 2
    return dated[before] if 0 <= before < len(dated) - 1 else None


def _described(found: catalog.Catalog, entry: retention.Entry) -> dict[str, Any]:
    manifest = found.manifest(entry)
    size = manifest.get("stored", {}).get("size")
    return {
        "name": entry.path,
        "age_seconds": int(backup_age.seconds(entry.taken_at, clock.now())),
        "intact_on": [folder.label for folder in found.copies[entry] if folder.size(entry.path) == size],
        "proven": bool(manifest.get("proof")),
        "rebuild": backups.keys(manifest),
    }
