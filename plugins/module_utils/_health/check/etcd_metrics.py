# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads disk latency and database size from etcd's metrics (pure).

https://etcd.io/docs/v3.6/metrics/
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from ..._core import prometheus

MIB = 1024 * 1024
SLOW = 0.99
_FSYNC = re.compile(r'^etcd_disk_wal_fsync_duration_seconds_bucket\{le="([^"]+)"\} (\S+)', re.MULTILINE)


def read(text: str) -> dict[str, float]:
    """Return the p99 WAL fsync latency in ms, the database size, its fragmentation, and the quota usage."""
    size, used, quota = (
        prometheus.gauge(text, name)
        for name in (
            "etcd_mvcc_db_total_size_in_bytes",
            "etcd_mvcc_db_total_size_in_use_in_bytes",
            "etcd_server_quota_backend_bytes",
        )
    )
    buckets = [(float(least), float(count)) for least, count in _FSYNC.findall(text)]
    return {
        "write_ms": round(quantile(buckets, SLOW) * 1000, 1),
        "size_mib": round(size / MIB, 1),
        "fragmentation_percent": round(100 * (size - used) / size, 1) if size else 0.0,
        "quota_percent": round(100 * size / quota, 1) if quota else 0.0,
    }


def quantile(buckets: Sequence[tuple[float, float]], share: float) -> float:
    """Interpolate within the bucket, like Prometheus' histogram_quantile. Returns 0 without observations."""
    total = buckets[-1][1] if buckets else 0.0
    below, before = 0.0, 0.0
    for most, count in buckets:
        if total and count >= share * total:
            return (
                below if most == float("inf") else below + (most - below) * (share * total - before) / (count - before)
            )
        below, before = most, count
    return 0.0
