# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""PersistentVolumes that are tied to nodes, and the health of replicated storage (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..conditions import Condition
from ..fields import below
from .model import HOSTNAME, Pod, selected

HEALTHY = (
    # Detached volumes are "unknown": VolumeRobustness in k8s/pkg/apis/longhorn/v1beta2/volume.go of longhorn-manager.
    Condition("longhorn.io/v1beta2", "volumes", "status.robustness", ("healthy", "unknown", ""), optional=True),
    # Rook refreshes the status once a minute, so it can still show the health from before the last node went down:
    # pkg/operator/ceph/cluster/cephstatus.go.
    Condition(
        "ceph.rook.io/v1",
        "cephclusters",
        "status.ceph.health",
        ("HEALTH_OK",),
        heartbeat_field="status.ceph.lastChecked",
        optional=True,
    ),
)
Item = Mapping[str, Any]
# What local_volumes() reads.
VOLUME_FIELDS = (*below("spec", "claimRef", "nodeAffinity", "local", "hostPath"), "status.phase")


@dataclass(frozen=True)
class Volume:
    """A bound PersistentVolume that only some nodes can mount.

    Attributes:
        claim: namespace/name of its PersistentVolumeClaim.
        nodes: the nodes that can reach its data.
        path: its directory on the node, for local and hostPath volumes.
    """

    name: str
    claim: str
    nodes: frozenset[str]
    path: str = ""

    def __str__(self) -> str:
        return f"PersistentVolume {self.name} (claim {self.claim}{f', path {self.path}' if self.path else ''})"


def local_volumes(volumes: Iterable[Item], nodes: Sequence[Item], pods: Iterable[Pod]) -> Iterator[Volume]:
    """Select the bound volumes with a node affinity or a hostPath. Ephemeral volumes end with their pod anyway.

    https://kubernetes.io/docs/concepts/storage/persistent-volumes/#node-affinity
    """
    mounted: dict[str, set[str]] = {}
    ephemeral: set[str] = set()
    for pod in pods:
        ephemeral.update(f"{pod.namespace}/{claim}" for claim in pod.ephemeral_claims)
        for name in pod.claims if pod.node else ():
            mounted.setdefault(f"{pod.namespace}/{name}", set()).add(pod.node)
    matches: dict[str, frozenset[str]] = {}
    for item in volumes:
        spec, claim = item["spec"], _claim(item)
        terms = spec.get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms")
        if not claim or claim in ephemeral or not (terms or "hostPath" in spec):
            continue
        # Many volumes share one affinity, so each is evaluated once.
        if terms and repr(terms) not in matches:
            matches[repr(terms)] = frozenset(node["metadata"]["name"] for node in nodes if node_matches(terms, node))
        # Without an affinity, a hostPath has its data on the node of the pod that mounts it.
        reachable = matches[repr(terms)] if terms else frozenset(mounted.get(claim, ()))
        if reachable:
            path = (spec.get("local") or spec.get("hostPath") or {}).get("path", "")
            yield Volume(item["metadata"]["name"], claim, reachable, path)


def _claim(volume: Item) -> str:
    """Empty for a volume that is not bound. A Released volume still names its deleted claim."""
    reference = volume["spec"].get("claimRef")
    if not reference or volume.get("status", {}).get("phase") in ("Released", "Failed"):
        return ""
    return f"{reference.get('namespace', '')}/{reference.get('name', '')}"


def node_matches(terms: Iterable[Item], node: Item) -> bool:
    """A node has to match one term; an empty term matches no node."""
    name = node["metadata"]["name"]
    labels = {HOSTNAME: name, **node["metadata"].get("labels", {})}
    return any(
        any(term.values())
        and selected(term, labels)
        and selected({"matchExpressions": term.get("matchFields")}, {"metadata.name": name})
        for term in terms
    )
