# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd image tag in kubeops_kubeadm_extra, which upgrades do not change (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

UNPIN = "run upgrade_cluster with -e upgrade_cluster_unpin_etcd=true"


def etcd_pin(extra: Any) -> str:
    """The tag in a value of kubeops_kubeadm_extra; empty if it has none."""
    for key in ("ClusterConfiguration", "etcd", "local", "imageTag"):
        extra = extra.get(key) if isinstance(extra, Mapping) else None
    return str(extra or "")


def stale_pins(kept: Iterable[Mapping[str, Any]]) -> list[str]:
    """Warnings for a pin that only the cluster has. kept: each host's variables that were read from the cluster."""
    return [
        f"The cluster pins etcd to the image tag {tag}, but the inventory does not. Upgrades leave etcd at that "
        f"version. To remove the pin, {UNPIN}. To keep it, set etcd.local.imageTag in kubeops_kubeadm_extra."
        for tag in sorted({etcd_pin(values.get("kubeops_kubeadm_extra")) for values in kept} - {""})
    ]
