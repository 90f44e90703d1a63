# SPDX-License-Identifier: GPL-3.0-or-later
"""On a real API server, the dry run that precedes an approval changes nothing."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests import bare_cluster
from tests.bare_cluster import BareCluster
from tests.e2e.cluster import FULL_ONLY
from tests.signed_plans import approvers, sign

pytestmark = FULL_ONLY

ITEM = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "jane", "namespace": "default"}}
# With OIDC, because no controller signs certificates here.
ACCESS = {
    "issue_kubeconfig_user": "jane",
    "issue_kubeconfig_bindings": [{"cluster_role": "view"}],
    "issue_kubeconfig_oidc": {"issuer_url": "https://localhost", "client_id": "kubernetes"},
}
CASES = {
    "addons": ({"kubeops_extra_addons": [{"name": "one", "objects": [ITEM]}]}, "/api/v1/namespaces/default/configmaps"),
    "issue_kubeconfig": (ACCESS, "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"),
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[BareCluster]:
    with bare_cluster.running(tmp_path_factory.mktemp("cluster"), ["cp1"]) as started:
        data = {"ClusterConfiguration": f"controlPlaneEndpoint: {started.api.url.removeprefix('https://')}\n"}
        stored = {"metadata": {"name": "kubeadm-config"}, "data": data}
        started.api.create("/api/v1/namespaces/kube-system/configmaps", stored)
        yield started


@pytest.mark.parametrize("role", CASES)
def test_only_a_run_with_changes_needs_a_signature(cluster: BareCluster, tmp_path: Path, role: str) -> None:
    (request, objects), plan = CASES[role], tmp_path / "plan.json"
    variables = {**request, **approvers(tmp_path), "kubeops_approval_scope": "all"}
    variables["issue_kubeconfig_dest"] = str(tmp_path / "jane.conf")
    refused = cluster.run(role, **variables)
    assert "approval.missing" in refused.output and "jane" not in str(cluster.api.get(objects)), refused.tail()
    cluster.succeeds(role, "--check", **variables, kubeops_plan_file=str(plan))
    assert "jane" in plan.read_text()
    sign(plan, variables["kubeops_approvers"])
    cluster.succeeds(role, **variables, kubeops_approved_plan=str(plan))
    assert "jane" in str(cluster.api.get(objects))
    assert not cluster.succeeds(role, **variables).changed_tasks
