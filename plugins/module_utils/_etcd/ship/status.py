# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats a backup's result as Prometheus metrics and as a summary line (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from typing import Any

from ..._core import prometheus
from ..retention import is_unproven

MIB = 1024 * 1024
# Separate files, so that the metrics of the last success survive a failed backup.
METRIC_FILE = "kubeops_etcd_backup.prom"
LAST_METRIC_FILE = "kubeops_etcd_backup_last.prom"


def files(directory: str, manifest: Mapping[str, Any], *, success: bool) -> dict[str, str]:
    """Return the metric files to write after a snapshot, as path: content."""
    found = {f"{directory}/{LAST_METRIC_FILE}": metrics(manifest, success=False)}
    return {**found, f"{directory}/{METRIC_FILE}": metrics(manifest)} if success else found


def metrics(manifest: Mapping[str, Any], *, success: bool = True) -> str:
    """Return a file for the node exporter's textfile collector, from the last snapshot's manifest.

    success: true for the content of METRIC_FILE, false for that of LAST_METRIC_FILE.
    """
    taken_at = int(datetime.fromisoformat(manifest["taken_at"]).timestamp())
    rows = _of_success(manifest, taken_at) if success else _of_any(manifest, taken_at)
    labels = {"cluster": manifest["cluster_name"]}
    return prometheus.textfile(
        *((f"kubeops_etcd_backup_{name}", meaning, [(labels, value)]) for name, meaning, value in rows)
    )


def _of_success(manifest: Mapping[str, Any], taken_at: int) -> list[tuple[str, str, Any]]:
    rows: list[tuple[str, str, Any]] = [
        ("last_success_timestamp_seconds", "When the last verified snapshot was taken.", taken_at),
        ("size_bytes", "Size of that snapshot.", manifest["size"]),
        ("duration_seconds", "How long taking and verifying it took.", manifest["duration_seconds"]),
        ("revision", "etcd revision it holds.", manifest["revision"]),
    ]  # fmt: skip
    if manifest.get("proof"):
        rows.append(("restore_seconds", "How long its test restore took.", manifest["proof"]["restore_seconds"]))
        age = manifest["proof"].get("data_age_seconds")
        if age is not None:
            rows.append(("data_age_when_proven_seconds", "Age of its data when the test restore finished.", age))
    return rows


def _of_any(manifest: Mapping[str, Any], taken_at: int) -> list[tuple[str, str, Any]]:
    return [
        ("last_timestamp_seconds", "When this host's last snapshot was taken, tested or not.", taken_at),
        ("unproven", "Whether its test restore was requested but could not run.", int(is_unproven(manifest))),
        ("quorum_lost", "Whether etcd had lost quorum at that time.", int(bool(manifest.get("quorum_lost")))),
    ]


def line(path: str, manifest: Mapping[str, Any], shipped: int = 0) -> str:
    """Return the summary line of a backup."""
    member, proof = manifest["member"], manifest.get("proof")
    name = manifest["cluster_name"] + (" (quorum is lost)" if manifest.get("quorum_lost") else "")
    words = [
        f"etcd {name}: {path} at revision {manifest['revision']}, {manifest['size'] / MIB:.1f} MiB",
        f"in {manifest['duration_seconds']} s from {member['name']} ({member['reason']})",
    ]
    if proof:
        words.append(f"test restore took {proof['restore_seconds']} s")
    if proof and proof.get("data_age_seconds") is not None:
        words.append(f"data age {proof['data_age_seconds']} s")
    if is_unproven(manifest):
        words.append("NOT verified by a test restore")
    if "rebuild" in manifest:
        missing = "; ".join(manifest["rebuild"]["missing"])
        words.append(f"NOT enough for a rebuild ({missing})" if missing else "with the keys for a rebuild")
    if program := manifest.get("stored", {}).get("instead_of"):
        words.append(f"compressed with gzip (install {program} on this node to use it)")
    if shipped:
        words.append(f"uploaded to {shipped} target{'s' if shipped > 1 else ''}")
    return " ".join(words[:2]) + "".join(f", {word}" for word in words[2:])
