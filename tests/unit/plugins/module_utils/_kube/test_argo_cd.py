# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import json
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import argo_cd
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.apply.kubectl import Kubectl
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import kube_apply
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import argo_cd_objects, flannel

WEB = {"name": "web", "namespace": "shop"}


def tracked(value: str) -> dict[str, Any]:
    return {"annotations": {"argocd.argoproj.io/tracking-id": value}}


@pytest.mark.parametrize(
    ("metadata", "expected"),
    [
        (WEB, False),
        ({**WEB, **tracked("app:apps/Deployment:shop/web")}, True),
        ({"name": "system:metrics", **tracked("app:rbac.authorization.k8s.io/ClusterRole:shop/system:metrics")}, True),
        ({**WEB, **tracked("app:/Secret:other/web")}, False),
        ({**WEB, **tracked("app:/Secret:shop/other")}, False),
        ({**WEB, **tracked("nonsense")}, False),
        ({**WEB, "managedFields": [{"manager": "helm"}, {"manager": "argocd-controller"}]}, True),
        # It writes the status of an Application, which an add-on may contain.
        ({**WEB, "managedFields": [{"manager": "argocd-application-controller"}]}, False),
        ({**WEB, "labels": {"app.kubernetes.io/instance": "web"}}, False),
    ],
)
def test_what_argo_cd_manages(metadata: dict[str, Any], expected: bool) -> None:
    assert argo_cd.manages({"metadata": metadata}) is expected


SERVICE = {"apiVersion": "v1", "kind": "Service", "metadata": WEB}
THEIRS = {**SERVICE, "metadata": {**WEB, "managedFields": [{"manager": "argocd-controller"}]}}
REFUSED = "Argo CD manages.*Service shop/web"


def kubectl(dry_run: dict[str, Any] | str) -> Kubectl:
    """dry_run: its result, or its error. Any other change fails the test."""

    def run(argv: list[str], **_options: Any) -> SimpleNamespace:
        if argv[1] == "get":
            return SimpleNamespace(stdout=json.dumps(THEIRS if "--show-managed-fields" in argv else SERVICE))
        assert "--dry-run=server" in argv
        if isinstance(dry_run, str):
            raise KubeopsError("kubectl failed", dry_run)
        return SimpleNamespace(stdout=json.dumps(dry_run))

    return Kubectl(cast("Any", SimpleNamespace(run=run)), "admin.conf", timeout=5)


@pytest.mark.parametrize("dry_run", [{**SERVICE, "spec": {}}, "Apply failed with 1 conflict", "field is immutable"])
def test_a_change_is_refused(dry_run: dict[str, Any] | str) -> None:
    with pytest.raises(Refusal, match=REFUSED):
        kube_apply.ensure(kubectl(dry_run), [SERVICE], False)


def test_an_equal_object_passes_but_is_not_removed() -> None:
    assert not kube_apply.ensure(kubectl(SERVICE), [SERVICE], False).changed
    with pytest.raises(Refusal, match=REFUSED):
        kube_apply.remove(kubectl(SERVICE), [SERVICE], False)


@pytest.mark.parametrize(
    ("path", "kind", "area"),
    [
        ("/apis/apps/v1/namespaces/shop/daemonsets/calico-node", "DaemonSet", "network"),
        ("/api/v1/namespaces/shop/configmaps/flannel", "ConfigMap", "network"),
        ("/apis/rbac.authorization.k8s.io/v1/clusterroles/flannel", "ClusterRole", "network"),
        ("/api/v1/namespaces/kube-system/configmaps/kube-proxy", "ConfigMap", "kube-proxy"),
        ("/api/v1/namespaces/kube-system/configmaps/kubelet-config", "ConfigMap", "kubelet-config"),
        ("/apis/apps/v1/namespaces/shop/daemonsets/web", "DaemonSet", ""),
    ],
)
def test_what_a_migration_observes(path: str, kind: str, area: str) -> None:
    daemon_sets = [{"metadata": {**WEB, "name": name}} for name in ("calico-node", "web")]
    api = SimpleNamespace(
        items=lambda asked: daemon_sets if asked.endswith("daemonsets") else [],
        get=lambda asked: {**THEIRS, "kind": kind} if asked == path else SERVICE,
    )
    own = [flannel.reference("v1", "ConfigMap", "flannel", "shop")]
    own.append(flannel.reference(flannel.RBAC, "ClusterRole", "flannel"))
    found = {name: names for name, names in argo_cd_objects.observe(cast("Any", api), own).items() if names}
    assert found == ({area: [f"{kind} shop/web"]} if area else {})
