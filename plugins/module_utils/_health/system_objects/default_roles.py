# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API server's default roles and bindings, with the permissions that show whether each still works (pure).

The complete roles differ between versions (plugin/pkg/auth/authorizer/rbac/bootstrappolicy), so these are never
written. Every API server restores them when it starts (EnsureRBACPolicy in pkg/registry/rbac/rest/storage_rbac.go).
"""

from __future__ import annotations

from collections.abc import Iterator

from ..._kubeadm.addons import NAMESPACE
from .model import Item, Key, binding

AUTOUPDATE = "rbac.authorization.kubernetes.io/autoupdate"
MANAGER, SCHEDULER = "system:kube-controller-manager", "system:kube-scheduler"
_CSR = "certificatesigningrequests.certificates.k8s.io"
_SLICES = "endpointslices.discovery.k8s.io"
_LEASES = "leases.coordination.k8s.io"
# Permissions are written VERB RESOURCE[.GROUP][/SUBRESOURCE] [NAME], or VERB URL.
# Each of these ServiceAccounts has the ClusterRole and the ClusterRoleBinding system:controller:NAME.
CONTROLLERS = {
    "attachdetach-controller": "patch nodes/status, create volumeattachments.storage.k8s.io",
    "certificate-controller": f"update {_CSR}/approval, update {_CSR}/status",
    "clusterrole-aggregation-controller": "escalate clusterroles.rbac.authorization.k8s.io",
    "cronjob-controller": "create jobs.batch, update cronjobs.batch/status",
    "daemon-set-controller": "create pods, delete pods, update daemonsets.apps/status",
    "deployment-controller": "create replicasets.apps, update replicasets.apps, update deployments.apps/status",
    "disruption-controller": "update poddisruptionbudgets.policy/status",
    "endpoint-controller": "create endpoints, update endpoints",
    "endpointslice-controller": f"create {_SLICES}, update {_SLICES}",
    "endpointslicemirroring-controller": f"create {_SLICES}",
    "ephemeral-volume-controller": "create persistentvolumeclaims",
    "expand-controller": "patch persistentvolumeclaims/status",
    "generic-garbage-collector": "delete pods, delete replicasets.apps",
    "horizontal-pod-autoscaler": "update horizontalpodautoscalers.autoscaling/status",
    "job-controller": "create pods, patch pods, update jobs.batch/status",
    "namespace-controller": "update namespaces/finalize, deletecollection pods",
    "node-controller": "patch nodes, update nodes/status, delete pods",
    "persistent-volume-binder": "update persistentvolumes, update persistentvolumeclaims",
    "pod-garbage-collector": "delete pods",
    "pv-protection-controller": "update persistentvolumes",
    "pvc-protection-controller": "update persistentvolumeclaims",
    "replicaset-controller": "create pods, delete pods, update replicasets.apps/status",
    "replication-controller": "create pods",
    "resourcequota-controller": "update resourcequotas/status",
    "root-ca-cert-publisher": "create configmaps",
    "service-account-controller": "create serviceaccounts",
    "statefulset-controller": "create pods, delete pods, update statefulsets.apps/status",
    "ttl-after-finished-controller": "delete jobs.batch",
}
# By ClusterRole: the subject of the ClusterRoleBinding with the same name, if it matters, and permissions.
CLUSTER_ROLES = {
    "cluster-admin": ("", "* *.*"),
    "admin": ("", "create rolebindings.rbac.authorization.k8s.io"),
    "edit": ("", "create pods"),
    "view": ("", "list pods"),
    "system:auth-delegator": ("", "create tokenreviews.authentication.k8s.io"),
    "system:kubelet-api-admin": ("", "get nodes/proxy"),
    "system:node-bootstrapper": ("", f"create {_CSR}"),
    "system:certificates.k8s.io:certificatesigningrequests:nodeclient": ("", f"create {_CSR}/nodeclient"),
    "system:certificates.k8s.io:certificatesigningrequests:selfnodeclient": ("", f"create {_CSR}/selfnodeclient"),
    "system:node-proxier": ("", f"watch services, list services, watch {_SLICES}, list {_SLICES}, get nodes"),
    "system:basic-user": ("Group system:authenticated", "create selfsubjectaccessreviews.authorization.k8s.io"),
    "system:discovery": ("Group system:authenticated", "get /apis, get /api"),
    "system:public-info-viewer": ("Group system:unauthenticated", "get /readyz, get /livez"),
    MANAGER: (f"User {MANAGER}", f"list *.*, create serviceaccounts/token, update {_LEASES} kube-controller-manager"),
    SCHEDULER: (f"User {SCHEDULER}", f"create pods/binding, list pods, list nodes, update {_LEASES} kube-scheduler"),
    "system:volume-scheduler": (f"User {SCHEDULER}", "list storageclasses.storage.k8s.io, update persistentvolumes"),
    **{f"system:controller:{name}": (f"ServiceAccount {name}", needs) for name, needs in CONTROLLERS.items()},
}
_SIGNER, _READER = "system:controller:bootstrap-signer", "extension-apiserver-authentication-reader"
# Namespace, Role, RoleBinding, subject, permissions.
ROLES = (
    ("kube-public", _SIGNER, _SIGNER, "ServiceAccount bootstrap-signer", "update configmaps cluster-info"),
    (
        NAMESPACE,
        _READER,
        f"system::{_READER}",
        f"User {SCHEDULER}",
        "get configmaps extension-apiserver-authentication",
    ),
)


def objects() -> Iterator[tuple[Key, Item]]:
    """The roles and bindings, in the format of the API."""
    cluster_wide = (("", name, name, subject, needs) for name, (subject, needs) in CLUSTER_ROLES.items())
    for namespace, role, name, subject, needs in (*cluster_wide, *ROLES):
        kind = "Role" if namespace else "ClusterRole"
        yield Key(kind, role, namespace), {"rules": [_rule(*need.split()) for need in needs.split(",")]}
        if subject:
            key = Key(f"{kind}Binding", name, namespace)
            yield key, binding(key, role, _subject(*subject.split()))


def _subject(kind: str, name: str) -> Item:
    return {"kind": kind, "name": name, "namespace": NAMESPACE if kind == "ServiceAccount" else ""}


def _rule(verb: str, target: str, *names: str) -> Item:
    if target.startswith("/"):
        return {"verbs": [verb], "nonResourceURLs": [target]}
    qualified, slash, subresource = target.partition("/")
    resource, _dot, group = qualified.partition(".")
    return {
        "verbs": [verb],
        "apiGroups": [group],
        "resources": [resource + slash + subresource],
        "resourceNames": names,
    }
