# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identifies a cluster for an operator; the name alone may not be unique."""

from __future__ import annotations

from dataclasses import asdict, dataclass
from datetime import datetime
from typing import Any

from .._core import clock, files, paths
from .._core.finding import some
from .._kube import kubeconfig
from .._kube.api import ApiClient, admin, object_path
from .._pki import load
from .._pki.model import Unreadable

# kubeadm gives it to every cluster that is not named.
DEFAULT_NAME = "kubernetes"
SHOWN_NODES = 10


@dataclass(frozen=True)
class Identity:
    """What tells clusters apart.

    Attributes:
        name: in its inventory. api: URL of its API; empty where this machine knows none.
        ca_fingerprint: SHA-256 of its CA certificate, in lowercase hex digits without colons.
        made_at: ISO 8601; when its first namespace was created, or its CA if the API is unreachable.
        nodes: names; empty if the API is unreachable.
        uid: of the namespace kube-system; empty if the API is unreachable.
    """

    name: str
    api: str = ""
    ca_fingerprint: str = ""
    made_at: str = ""
    nodes: tuple[str, ...] = ()
    uid: str = ""

    def as_dict(self) -> dict[str, Any]:
        """Return plain data for results."""
        return {**asdict(self), "nodes": list(self.nodes)}

    def text(self, now: datetime) -> str:
        """Return it as a part of a sentence (pure)."""
        facts = [
            f"API {self.api or 'unknown'}",
            f"CA certificate SHA-256 {self.ca_fingerprint or 'unknown'}",
            _age(self.made_at, now),
            f"nodes {some(self.nodes, SHOWN_NODES) or 'unknown, because the API is unreachable'}",
        ]
        return f"the cluster {self.name} ({'; '.join(facts)})"

    def rename(self, new_name: str) -> str:
        """Return the explanation for an inventory name that differs (pure). Signed plans contain this text."""
        return (
            f"kubeops_cluster_name is {new_name}, but the running cluster is named {self.name} (API "
            f"{self.api or 'unknown'}; CA certificate SHA-256 {self.ca_fingerprint or 'unknown'}; nodes "
            f"{some(self.nodes, SHOWN_NODES) or 'unknown'}). "
            "Check that the inventory points at the right cluster. create_cluster "
            f"renames it, which restarts every kube-controller-manager, and backups named {self.name} no longer count "
            f"as its own. To keep the name, set kubeops_cluster_name: {self.name}"
        )

    def warnings(self) -> list[str]:
        """Return why its name does not prove that it is the right one (pure)."""
        if self.name != DEFAULT_NAME:
            return []
        return [
            f"kubeops_confirm={DEFAULT_NAME} matches every cluster that has the default name: check the API address, "
            "the CA certificate and the nodes. Set kubeops_cluster_name to give new clusters a unique name"
        ]


def observe(name: str, *, offline: bool = False) -> Identity:
    """Inspect this node and, unless offline, its cluster; raises KubeopsError where its API server is down."""
    fingerprint, made = _authority()
    server = kubeconfig.server(files.read_text(paths.ADMIN_CONF) or files.read_text(paths.KUBELET_CONF) or "")
    if offline:
        return Identity(name, server, fingerprint, made)
    with admin() as api:
        api.require_healthy()
        first = (api.get(object_path("namespaces", "kube-system")) or {}).get("metadata", {})
        made = first.get("creationTimestamp") or made
        return Identity(name, server, fingerprint, made, _nodes(api), first.get("uid", ""))


def _authority() -> tuple[str, str]:
    """Fingerprint of the cluster's CA, and since when it is valid."""
    try:
        authority = load.certificates(files.read_bytes(paths.CA_CERT) or b"")[0]
    except Unreadable:
        return "", ""
    return authority.fingerprint, authority.not_before.isoformat()


def _nodes(api: ApiClient) -> tuple[str, ...]:
    listed = api.items(object_path("nodes", ""))
    return tuple(sorted(node["metadata"]["name"] for node in listed))


def _age(made_at: str, now: datetime) -> str:
    if not made_at:
        return "of unknown age"
    days = (now - datetime.fromisoformat(made_at.replace("Z", "+00:00"))).days
    return f"created on {made_at[:10]}, {days} days ago"


def here(name: str) -> str:
    """Return the cluster of this node as a part of a sentence, by its files."""
    return observe(name, offline=True).text(clock.now())
