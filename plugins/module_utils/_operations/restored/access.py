# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds access that was revoked since a snapshot: bootstrap tokens, and the bindings of issue_kubeconfig.

Objects are named by their keys in etcd. These are never encrypted, and a restore deletes them before an API server
starts. Other bindings are the users' data, whose deletion the restore may be meant to undo.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from ..._health.system_objects.model import Key
from ..._kube.api import ApiClient, object_path
from ..._kubeadm.addons import NAMESPACE
from ..._pki.access.model import BINDING

TOKENS = f"{object_path('secrets', '', NAMESPACE)}?fieldSelector=type%3Dbootstrap.kubernetes.io%2Ftoken"
# The authenticator looks a token up by this name (plugin/pkg/auth/authenticator/token/bootstrap).
TOKEN = f"/registry/secrets/{NAMESPACE}/bootstrap-token-"
CLUSTER_BINDING = f"/registry/clusterrolebindings/{BINDING}"
BINDINGS, NAMESPACES = "/registry/rolebindings/", "/registry/namespaces/"
PREFIXES = (TOKEN, CLUSTER_BINDING, BINDINGS)
KINDS = {"secrets": "Secret", "clusterrolebindings": "ClusterRoleBinding", "rolebindings": "RoleBinding"}


def present(api: ApiClient) -> list[str]:
    """The keys of the cluster's tokens and bindings, and of its namespaces that are not being deleted."""
    paths = {resource: TOKENS if kind == "Secret" else Key(kind, "").path for resource, kind in KINDS.items()}
    found = (_key(resource, item["metadata"]) for resource, path in paths.items() for item in api.items(path))
    namespaces = (item["metadata"] for item in api.items(object_path("namespaces", "")))
    return [
        *filter(_grants, found),
        *(NAMESPACES + namespace["name"] for namespace in namespaces if "deletionTimestamp" not in namespace),
    ]


def revoked(snapshot: Iterable[str], now: Collection[str]) -> list[str]:
    """The snapshot's keys to delete (pure). now: from present; empty if that is unknown.

    A binding that was deleted along with its namespace was not revoked.
    """
    known = set(now)
    missing = (key for key in snapshot if known and _grants(key) and key not in known)
    return sorted(
        key for key in missing if not object_of(key).namespace or NAMESPACES + object_of(key).namespace in known
    )


def object_of(key: str) -> Key:
    """The object that is stored at a key (pure)."""
    resource, *namespace, name = key.split("/")[2:]
    return Key(KINDS[resource], name, *namespace)


def _key(resource: str, metadata: dict[str, str]) -> str:
    return "/".join(filter(None, ("/registry", resource, metadata.get("namespace"), metadata["name"])))


def _grants(key: str) -> bool:
    return key.startswith((TOKEN, CLUSTER_BINDING)) or (key.startswith(BINDINGS) and f"/{BINDING}" in key)
