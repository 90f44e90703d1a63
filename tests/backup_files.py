# SPDX-License-Identifier: GPL-3.0-or-later
"""Files that look like backups, and their way to a target and back."""

from __future__ import annotations

import json
import os
from datetime import datetime, timezone
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, files
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import argspec, catalog, ship
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship.proxy import Proxy
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd_fetch
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host


def backup(
    directory: Path, day: int, size: int = 100_000, cluster: str = "prod", content: bytes = b"", **manifest: Any
) -> Path:
    """A sparse file of that day in January 2025, with its manifest. Every MiB is different, unless content is given."""
    path = directory / f"etcd-{cluster}-202501{day:02}T010000Z-daily.db"
    with path.open("wb") as file:
        for offset in range(0, size, 2**20):
            os.pwrite(file.fileno(), os.urandom(16), offset)
        file.truncate(size)
    if content:
        path.write_bytes(content)
    stored = {"size": path.stat().st_size, "sha256": files.sha256(str(path))}
    Path(f"{path}.json").write_text(json.dumps({"revision": day, "stored": stored, **manifest}))
    return path


def uploaded(path: Path, target: dict[str, Any], host: str = "") -> Path:
    ship.ship(str(path), ship.places([argspec.with_defaults(target)], {}, host, Runner(Programs()), Proxy()))
    return path


def left_behind(target: dict[str, Any], directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Check which backups in other directories of a target the upload of cp1 removes, with a retention of 10 days."""
    now = datetime(2025, 1, 31, 2, tzinfo=timezone.utc)  # only here: S3 checks the time of a signature
    monkeypatch.setattr(ship, "clock", SimpleNamespace(now=lambda: now, monotonic=clock.monotonic))
    good: dict[str, Any] = {"kubernetes_uid": "a", "rebuild": {"missing": []}}
    there: dict[int, tuple[str, dict[str, Any]]] = {
        1: ("old", {"timer_host": "old"}),
        2: ("old", {"member": {"name": "old"}}),
        3: ("old", {"timer_host": "old", "kubernetes_uid": "b"}),
        4: ("old", {"timer_host": "old", "revision": 99}),
        5: ("archive", {"timer_host": "old"}),
        6: ("cp2", {"timer_host": "cp2"}),
        7: ("old", {"timer_host": "old"}),  # one of the cluster's last three
        30: ("cp2", {"timer_host": "cp2"}),
    }
    for day, (folder, fields) in there.items():
        uploaded(backup(directory, day, size=1, **{**good, **fields}), target, folder)
    targets, runner = [argspec.with_defaults(target)], Runner(Programs())
    places = ship.places(targets, {"daily": {"days": 10}}, "cp1", runner, Proxy())
    for missing, gone in ((["no sa.key"], []), ([], [1, 2])):
        ship.ship(str(backup(directory, 31, size=1, **{**good, "rebuild": {"missing": missing}})), places)
        found = catalog.read([ship.target_of(targets[0], "", runner, Proxy())], "prod")
        assert [entry.taken_at.day for entry in found.entries] == [day for day in (*there, 31) if day not in gone]


def fetched(directory: Path, targets: list[dict[str, Any]], snapshot: str = "newest", **other: str) -> Path:
    """What the role etcd_fetch downloads. other: its variables, without their prefix."""
    return Path(etcd_fetch.fetch(controller(directory, targets, snapshot, **other))["path"])


def controller(directory: Path, targets: list[dict[str, Any]], snapshot: str = "newest", **other: str) -> Host:
    """With the variables of the role etcd_fetch."""
    given = {
        "snapshot": snapshot, "cluster_name": "prod", "targets": targets, "directory": directory / "downloads",
        "key_file": "", "ca_file": "", **other,
    }  # fmt: skip
    return Host({f"etcd_fetch_{name}": value for name, value in given.items()})
