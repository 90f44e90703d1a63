# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Typical durations of plan steps, for estimates (pure)."""

from __future__ import annotations

from collections.abc import Iterable

from ...module_utils._core import duration

# Seconds of one change in each stage, in the order of a run.
SECONDS = {
    "node_prep": 2,
    "container_runtime": 10,
    "kubernetes_packages": 15,
    "etcd": 15,
    "certificates": 2,
    "firewall": 2,
    "load_balancer": 5,
    "control_plane": 15,
    "worker": 5,
    "windows_worker": 30,
    "nodes": 5,
    "cluster": 10,
    "node_address": 15,
    "kubelet_serving": 5,
    "cni": 10,
    "cluster_verify": 10,
    "old_copies": 1,
    "etcd_backup": 5,
    "renew_certificates": 10,
    "kubelet_client": 10,
    "encrypt_secrets": 30,
    "maintain_etcd": 15,
    "etcd_restore": 60,
    "reset_node": 15,
    "take_over_cluster": 15,
}
OTHERS = 10
# The total for a machine without Kubernetes.
JOINING = {"control_plane": 50, "worker": 60, "windows_worker": 600, "etcd": 20}
ONE_AT_A_TIME = frozenset(
    {
        "control_plane",
        "encrypt_secrets",
        "etcd",
        "kubelet_client",
        "maintain_etcd",
        "migrate_cluster",
        "node_address",
        "patch_nodes",
        "remove_node",
        "renew_certificates",
        "take_over_cluster",
        "upgrade_cluster",
    }
)


def place(stage: str) -> int:
    """The position of a stage in a run; unknown stages come last."""
    return list(SECONDS).index(stage) if stage in SECONDS else len(SECONDS)


def seconds(stage: str) -> int:
    """The typical duration of one change."""
    return SECONDS.get(stage, OTHERS)


def total(steps: Iterable[tuple[str, int]]) -> int:
    """Total seconds of steps (stage, seconds). Control plane steps run one at a time, others in parallel."""
    stages: dict[str, list[int]] = {}
    for stage, seconds in steps:
        stages.setdefault(stage, []).append(seconds)
    return sum(sum(found) if stage in ONE_AT_A_TIME else max(found) for stage, found in stages.items())


about = duration.estimate
