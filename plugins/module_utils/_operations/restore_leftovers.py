# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds stale Node objects and phantom pods after a restore (pure).

https://github.com/kubernetes/kubernetes/issues/131115
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._host.runtime import cri

_FILE = "file"


@dataclass(frozen=True)
class Nodes:
    """Nodes by their state after a restore.

    Attributes:
        alive: the kubelet renewed its lease during the check.
        silent: in the inventory, but the kubelet did not renew its lease.
        missing: in the inventory, but without a Node object.
        stale: a Node object that is not in the inventory, and whose lease is not renewed.
    """

    alive: tuple[str, ...]
    silent: tuple[str, ...]
    missing: tuple[str, ...]
    stale: tuple[str, ...]


def renewals(leases: Iterable[Mapping[str, Any]]) -> dict[str, str]:
    """When each node's lease was renewed, by name."""
    return {lease["metadata"]["name"]: lease.get("spec", {}).get("renewTime") or "" for lease in leases}


def judge(wanted: Sequence[str], known: Sequence[str], before: Mapping[str, str], after: Mapping[str, str]) -> Nodes:
    """Compare the leases at two points in time. known: names of the Node objects."""
    beating = {name for name, renewed in after.items() if renewed != before.get(name)}
    return Nodes(
        alive=tuple(sorted(set(known) & beating)),
        silent=tuple(sorted(set(wanted) & set(known) - beating)),
        missing=tuple(sorted(set(wanted) - set(known))),
        stale=tuple(sorted(set(known) - set(wanted) - beating)),
    )


@dataclass(frozen=True)
class Sandbox:
    """A pod sandbox in the node's container runtime."""

    id: str
    uid: str
    name: str
    namespace: str

    def as_dict(self) -> dict[str, str]:
        """Return plain data for results."""
        return {"id": self.id, "uid": self.uid, "name": self.name, "namespace": self.namespace}


def phantoms(sandboxes: Iterable[cri.Sandbox], known: Iterable[str]) -> list[Sandbox]:
    """Return the running pods whose UID the API server does not know, except static pods."""
    uids = set(known)
    running = (sandbox for sandbox in sandboxes if sandbox.ready and sandbox.uid and sandbox.source != _FILE)
    found = [
        Sandbox(sandbox.id, sandbox.uid, sandbox.name, sandbox.namespace)
        for sandbox in running
        if sandbox.uid not in uids
    ]
    return sorted(found, key=lambda sandbox: (sandbox.namespace, sandbox.name))
