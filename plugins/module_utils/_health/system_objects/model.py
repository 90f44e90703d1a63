# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An API object that kubeadm or the API server created, and what is wrong with it (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ..._kube import argo_cd
from ..._kube.api import object_path
from ..._kubeadm import logs
from ..._kubeadm.addons import APPS, NAMESPACE, RBAC

Item = Mapping[str, Any]
# What a fault breaks, besides the add-ons, which go by their names.
ADMIN, CONTROL_PLANE, DISCOVERY, JOIN = "admin", "control_plane", "discovery", "join"
MISSING = "does not exist"


class Key(NamedTuple):
    """Identifies an object. Without a name, its path is that of the collection."""

    kind: str
    name: str
    namespace: str = ""

    @classmethod
    def of(cls, item: Item) -> Key:
        """The key of an object."""
        return cls(item["kind"], item["metadata"]["name"], item["metadata"].get("namespace", ""))

    @property
    def path(self) -> str:
        """Its path in the API."""
        group = RBAC if "Role" in self.kind else APPS if self.kind in ("Deployment", "DaemonSet", "ReplicaSet") else ""
        return object_path(f"{self.kind.lower()}s", self.name, self.namespace, group)

    @property
    def collection(self) -> str:
        """The path that lists and creates such objects."""
        return self._replace(name="").path

    def __str__(self) -> str:
        return f"{self.kind} {self.name}" + (f" in {self.namespace}" if self.namespace else "")


KUBEADM_CONFIG = Key("ConfigMap", "kubeadm-config", NAMESPACE)
KUBELET_CONFIG = Key("ConfigMap", "kubelet-config", NAMESPACE)
PROXY_CONFIG = Key("ConfigMap", "kube-proxy", NAMESPACE)
COREFILE = Key("ConfigMap", "coredns", NAMESPACE)
CLUSTER_INFO = Key("ConfigMap", "cluster-info", "kube-public")
ADMINS = Key("ClusterRoleBinding", "kubeadm:cluster-admins")


@dataclass(frozen=True)
class Fault:
    """A difference from a new cluster that has a symptom.

    Attributes:
        area: what it breaks.
        difference: continues a sentence that starts with the object's name.
        live: the object now; None if it is missing.
        repaired: the object without this difference; None if only the API server knows it.
    """

    key: Key
    area: str
    difference: str
    symptom: str
    live: Item | None = field(repr=False)
    repaired: Item | None = field(repr=False)

    def as_dict(self) -> dict[str, Any]:
        """For results: without the object's content."""
        manager, time = last_change(self.live)
        return {
            "object": str(self.key),
            "kind": self.key.kind,
            "area": self.area,
            "difference": logs.entry(0, self.difference)["text"],
            "symptom": logs.entry(0, self.symptom)["text"],
            "changed": f"by {manager} at {time}" if time else "",
            "restarts": self.repaired is None,
            "argo_cd": argo_cd.manages(self.live),
        }


def last_change(item: Item | None) -> tuple[str, str]:
    """The client that last set a field, and when. The API server does not record who removes one."""
    entries = (item or {}).get("metadata", {}).get("managedFields") or ()
    changes = [
        (entry.get("manager", ""), entry.get("time", "")) for entry in entries if entry.get("subresource") != "status"
    ]
    return max(changes, key=lambda change: change[1], default=("", ""))


def binding(key: Key, role: str, *subjects: Item) -> Item:
    """A RoleBinding or ClusterRoleBinding."""
    return {
        "kind": key.kind,
        "metadata": {"name": key.name},
        "roleRef": {"kind": key.kind.removesuffix("Binding"), "name": role},
        "subjects": list(subjects),
    }
