# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes backups from their manifests, wherever they are stored. Reads no snapshot, and needs no key."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from pathlib import Path
from typing import Any, TypedDict

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._etcd import backup_age, retention, sealed, snapshot, snapshot_store


class Keys(TypedDict):
    """What a backup has of the cluster's keys.

    missing: why they are incomplete. cluster_keys: the public keys of the cluster's own backup key, if that is needed
    to open the backup. Empty if it needs no key, or one that the user keeps.
    """

    missing: list[str]
    kubernetes_cas: list[str]
    traits: dict[str, list[str]]
    cluster_keys: list[str]


def keys(manifest: Mapping[str, Any], path: str = "") -> Keys | None:
    """None if the backup has none. path: the snapshot, if it is on this machine."""
    part, stored = manifest.get(sealed.FIELD), manifest.get("stored") or {}
    if not part:
        return None
    lost = part.get("keys_file") and not (path and _has_keys(path))
    recipients = stored.get("recipients") or ([] if part.get("keys_file") else part.get("recipients")) or []
    return {
        "missing": [
            *part.get("missing", ()),
            *([f"its {snapshot.KEYS_SUFFIX} file is unusable"] if lost else []),
        ],
        "kubernetes_cas": part.get("kubernetes_cas", []),
        "traits": part.get("traits", {}),
        "cluster_keys": recipients if manifest.get("cluster_key") else [],
    }


def _has_keys(path: str) -> bool:
    try:
        return bool(sealed.beside(path).get(sealed.CONTROL_PLANE))
    except KubeopsError:
        return False


def in_directory(directory: str, cluster_name: str) -> list[dict[str, Any]]:
    """The cluster's snapshots, oldest first. An empty name means any cluster."""
    if not Path(directory).is_dir():
        return []
    found = [(row, row["manifest"] or {}) for row in snapshot_store.listed(directory) if not row["postdated"]]
    return [
        {
            "path": row["path"],
            "age_seconds": row["age_seconds"],
            "proven": bool(manifest.get("proof")),
            "complete": row["condition"] == "complete",
            "counts": backup_age.counts(
                datetime.fromisoformat(row["taken_at"]),
                clock.now(),
                complete=row["condition"] == "complete",
                unproven=retention.is_unproven(manifest),
            ),
            "rebuild": keys(manifest, row["path"]),
        }
        for row, manifest in found
        if cluster_name in ("", manifest.get("cluster_name", cluster_name))
    ]
