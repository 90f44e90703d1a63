# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the newest backup on the targets, from a node that uploads to them. Downloads only its manifest."""

from __future__ import annotations

from collections.abc import Mapping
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
    return {"newest": _described(found, dated[-1]) if dated else None, "failed": found.failed}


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
