# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the changes to restored Node objects, for machines that have joined or changed since the snapshot (pure)."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ..._core.plan import Step
from ..._health.system_objects.model import Item, Key
from ..._kube import metadata, startup_taint
from ..._kube.drain.model import CORDONED_BY, DRAINING
from ..._kubeadm.upgrade_rollback import SOCKET_ANNOTATION
from ..migration.network_model import LABEL
from .model import CREATE, DELETE, REPLACE, UPDATE

# Taints that the node lifecycle controller derives from conditions.
CONDITIONS = "node.kubernetes.io/"
CHANGED = "its cordon, its container runtime, or its labels or taints from the inventory, have changed"
# cmd/kubeadm/app/phases/markcontrolplane/markcontrolplane.go
ROLE_LABELS = ("node-role.kubernetes.io/control-plane", "node.kubernetes.io/exclude-from-external-load-balancers")


def essentials(node: Item) -> dict[str, Any]:
    """What is needed to create the Node again. Its kubelet reports the status."""
    kept = ("name", "uid", "creationTimestamp", "labels", "annotations")
    taints = [taint for taint in node["spec"].get("taints", ()) if not taint["key"].startswith(CONDITIONS)]
    return {
        "metadata": {name: value for name, value in node["metadata"].items() if name in kept},
        "spec": {**node["spec"], "taints": taints},
    }


def network(node: Item) -> tuple[list[str], bool]:
    """Its pod CIDRs, and whether a migration has labelled it."""
    return _cidrs(node), LABEL in node["metadata"].get("labels", ())


def plan(restored: Mapping[str, Item], before: Mapping[str, Item]) -> Iterator[Step]:
    """Deletions come first, because each one releases the Node's pod CIDR.

    The allocator does not count owners: ReleaseCIDR in pkg/controller/nodeipam/ipam/range_allocator.go.
    """
    owners = {cidr: name for name, node in before.items() for cidr in _cidrs(node)}
    for name, node in restored.items():
        if name not in before and (taken := [owners[cidr] for cidr in _cidrs(node) if cidr in owners]):
            yield _step(DELETE, name, f"its pod CIDR now belongs to {taken[0]}")
    for name, node in before.items():
        if name not in restored:
            yield _step(CREATE, name, "it has joined since the snapshot", _as_new(node))
        elif restored[name]["metadata"]["creationTimestamp"] > node["metadata"]["creationTimestamp"]:
            continue
        elif _cidrs(node) != _cidrs(restored[name]):
            yield _step(REPLACE, name, "it has joined again since the snapshot, with another pod CIDR", _as_new(node))
        elif change := _change(restored[name], node):
            yield _step(UPDATE, name, CHANGED, change)


def control_planes(known: Mapping[str, Item], names: Collection[str]) -> Iterator[Step]:
    """Create the missing control plane Nodes. A kubelet would register without the label and the taint of its peers."""
    taints = [taint for node in known.values() for taint in _control_plane_taint(essentials(node), ())][:1]
    for name in (name for name in names if name not in known):
        body = {"metadata": {"name": name, "labels": dict.fromkeys(ROLE_LABELS, "")}, "spec": {"taints": taints}}
        yield _step(CREATE, name, "it has joined since the snapshot", body)


def _step(action: str, name: str, reason: str, body: Item | None = None) -> Step:
    key = Key("Node", name)
    return Step(action, str(key), reason, {"key": key, "body": body})


def _cidrs(node: Item) -> list[str]:
    return list(node["spec"].get("podCIDRs") or ())


def _as_new(node: Item) -> Item:
    return {**node, "metadata": {key: value for key, value in node["metadata"].items() if key != "uid"}}


def _change(restored: Item, before: Item) -> dict[str, Any]:
    """A merge patch. Labels and taints that users have set are data, and come from the snapshot."""
    labels, taints = metadata.managed(before)
    change = metadata.patch(restored, labels, None if not taints else [*taints, *_control_plane_taint(before, taints)])
    head, spec = dict(change.get("metadata", {})), dict(change.get("spec", {}))
    if startup_taint.is_on(restored) and not startup_taint.is_on(before):
        present = spec.get("taints", restored["spec"]["taints"])
        spec["taints"] = [taint for taint in present if taint["key"] != startup_taint.KEY]
    if bool(restored["spec"].get("unschedulable")) != bool(before["spec"].get("unschedulable")):
        spec["unschedulable"] = before["spec"].get("unschedulable")
        cordon = {name: before["metadata"].get("annotations", {}).get(name) for name in (CORDONED_BY, DRAINING)}
        head["annotations"] = {**head.get("annotations", {}), **cordon}
    old, socket = (node["metadata"].get("annotations", {}).get(SOCKET_ANNOTATION) for node in (restored, before))
    if old and socket and old != socket:
        head["annotations"] = {**head.get("annotations", {}), SOCKET_ANNOTATION: socket}
    return {"metadata": head, "spec": spec} if head or spec else {}


def _control_plane_taint(node: Item, managed: Collection[Item]) -> list[Item]:
    """metadata.patch removes it unless it is listed."""
    others = [taint for taint in node["spec"]["taints"] if taint not in managed]
    return [taint for taint in others if f"{taint['key']}:{taint['effect']}" == metadata.CONTROL_PLANE_TAINT]
