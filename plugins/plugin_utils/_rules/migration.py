# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An unfinished migration, as the playbooks other than migrate_cluster see it (pure)."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Optional, cast

from ...module_utils._core.errors import KubeopsError
from ...module_utils._operations.migration import record
from ...module_utils._operations.migration.network_model import Entry, Move
from .commands import Commands

NETWORK, KUBE_PROXY = "network", "kube_proxy"
# Every other kind changes the files of the kubelet or of the container runtime.
KEEP_NODE_FILES = frozenset((NETWORK, KUBE_PROXY, "cgroup_version", "services"))
PENDING = "migration.pending"
HALF_CHANGED = "migrate_cluster has begun to change the node, which has not passed its test"


@dataclass(frozen=True)
class Migration:
    """text: its changes. network: the change of the pod network or of its addresses, if it has one.

    changes_nodes: the kubelets and container runtimes differ from each other and from the inventory.
    replaces_proxy: Cilium takes the place of kube-proxy.
    """

    text: str
    network: Move | None = None
    changes_nodes: bool = True
    started: str = ""
    phase: str = ""
    replaces_proxy: bool = False

    @property
    def pod_subnets(self) -> list[str]:
        """Those before and after, if the pod network is a part of it."""
        return self.network.subnets if self.network else []

    @property
    def replaces_plugin(self) -> bool:
        """Whether the cluster has two pod networks."""
        return bool(self.network and self.network.replaces_plugin)

    def advice(self, commands: Commands) -> str:
        """How it ends."""
        back = "" if self.phase == record.FINISH else ", or to go back with the old values in the inventory"
        return f"to finish it{back}, run: {commands.playbook('migrate_cluster')}"


def of_records(texts: Iterable[str | None]) -> Migration | None:
    """From the nodes' files. One that cannot be read must not stop a check or a recovery."""
    found, error = [], ""
    for text in filter(None, texts):
        try:
            found.append(record.parse(text))
        except KubeopsError as failure:  # noqa: PERF203 - another node may have an intact copy
            error = failure.what
    newest = record.newest(found)
    if newest is None:
        return Migration(error) if error else None
    entry = cast(Optional[Entry], newest["kinds"].get(NETWORK))
    return Migration(
        text=record.describe(newest),
        network=Move(entry, True, {}) if entry else None,
        changes_nodes=not KEEP_NODE_FILES.issuperset(newest["kinds"]),
        started=newest["started"],
        phase=newest["phase"],
        replaces_proxy=KUBE_PROXY in newest["kinds"],
    )
