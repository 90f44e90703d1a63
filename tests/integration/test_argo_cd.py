# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection's side of docs/argo_cd.md, on a real API server.

Argo CD does not run. sync() applies objects as its gitops-engine/pkg/utils/kube/resource_ops.go does.
"""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.apply.kubectl import Kubectl
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.apply.objects import as_list, flatten
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import kube_apply
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import cilium_release
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts import chart, deploy, source
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import Session

from tests import bare_cluster, helm_chart
from tests.bare_cluster import BareCluster
from tests.e2e.cluster import FULL_ONLY, REPO
from tests.recipes import printed

pytestmark = [FULL_ONLY, helm_chart.with_helm]
PAGE = "argo_cd.md"
REFUSED = "Argo CD manages objects that this run would change or delete"
SERVER_SIDE = "--server-side --force-conflicts"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[BareCluster]:
    directory = tmp_path_factory.mktemp("argo_cd")
    (directory / ".ansible").mkdir()
    (directory / ".ansible/collections").symlink_to(REPO / ".build/collections")
    with bare_cluster.running(directory, ["cp1"]) as made:
        yield made


@pytest.fixture
def session(cluster: BareCluster) -> Iterator[Session]:
    server = urlsplit(cluster.api.url)
    with closing(Session(str(server.hostname), server.port or 0, cluster.directory / "api")) as opened:
        yield opened


def sh(cluster: BareCluster, script: str, stdin: str = "") -> str:
    home = cluster.directory
    own = {"HOME": str(home), "KUBECONFIG": f"{home}/kubernetes/admin.conf", "PATH": f"{home}/bin:{os.environ['PATH']}"}
    done = subprocess.run(
        ["sh", "-ec", script], cwd=home, env={**os.environ, **own}, input=stdin, capture_output=True, text=True,
        check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def sync(cluster: BareCluster, manifest: str, namespace: str, options: str = "") -> None:
    items: list[Any] = flatten(yaml.safe_load_all(manifest))
    for item in (item for item in items if item["kind"] != "CustomResourceDefinition"):
        metadata, group = item["metadata"], item["apiVersion"].rpartition("/")[0]
        identity = f"app:{group}/{item['kind']}:{namespace}/{metadata['name']}"
        metadata.setdefault("annotations", {})["argocd.argoproj.io/tracking-id"] = identity
    sh(cluster, f"kubectl -n {namespace} apply --field-manager=argocd-controller {options} -f -", as_list(items))


def ensure(session: Session, name: str, path: Path | None, **values: Any) -> bool:
    state = {"chart": str(path), "values": values} if path else {"state": "absent"}
    wanted = chart.parse({"name": name, "namespace": f"{name}-system", **state}, "the test")
    package = source.package(wanted, "/nowhere", str) if path else None
    return deploy.Deployment(session, wanted, deploy.Options(30, force=True, wait=False)).ensure(package).changed


def test_a_chart_is_handed_over(cluster: BareCluster, session: Session, tmp_path: Path) -> None:
    path, settings = helm_chart.directory(tmp_path), "/api/v1/namespaces/flagger-system/configmaps/flagger"
    ensure(session, "flagger", path)
    sync(cluster, sh(cluster, f"helm template flagger {path} --set replicas=3"), "flagger-system")
    before = session.request(settings)
    assert before and before["data"]["replicas"] == "3"

    assert not ensure(session, "flagger", path)
    for package in (path, None):
        with pytest.raises(Refusal, match=f"{REFUSED}.*ConfigMap flagger"):
            ensure(session, "flagger", package, replicas=2)
    sh(cluster, printed(PAGE, "delete secret"))
    assert not sh(cluster, "helm list -n flagger-system --short").strip()
    with pytest.raises(Refusal, match=REFUSED):
        ensure(session, "flagger", path)
    assert not ensure(session, "flagger", None)
    assert session.request(settings) == before


def test_a_chart_with_only_definitions_is_not_uninstalled(
    cluster: BareCluster, session: Session, tmp_path: Path
) -> None:
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    definition = json.dumps(
        {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": "pools.example.org"},
            "spec": {
                "group": "example.org",
                "scope": "Cluster",
                "names": {"kind": "Pool", "plural": "pools"},
                "versions": [version],
            },
        }
    )
    path = helm_chart.directory(tmp_path)
    (path / "templates/objects.yaml").write_text(definition)
    ensure(session, "pools", path)
    sync(cluster, definition, "pools-system")
    with pytest.raises(Refusal, match=f"{REFUSED}.*CustomResourceDefinition pools"):
        ensure(session, "pools", None)


def test_its_cilium_is_not_adopted(cluster: BareCluster, session: Session, tmp_path: Path) -> None:
    pod = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "none"}]}}
    spec = {"selector": {"matchLabels": {"a": "b"}}, "template": pod}
    agents = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "cilium"}, "spec": spec}
    ensure(session, "cilium", helm_chart.directory(tmp_path, name="cilium"), extra=[agents])
    assert cilium_release.in_cluster(session).release
    sync(cluster, json.dumps(agents), "cilium-system", SERVER_SIDE)
    assert cilium_release.in_cluster(session).reason == "Argo CD manages it"


def test_a_built_in_addon_is_handed_over_and_taken_back(cluster: BareCluster, monkeypatch: pytest.MonkeyPatch) -> None:
    def deployment() -> dict[str, Any]:
        return cluster.api.get("/apis/apps/v1/namespaces/kube-system/deployments/metrics-server") or {}

    monkeypatch.setenv("PATH", str(cluster.directory / "bin"), prepend=os.pathsep)
    monkeypatch.setenv("HOME", str(cluster.directory))
    kubectl = Kubectl(Runner(Programs()), str(cluster.directory / "kubernetes/admin.conf"))
    forcing = replace(kubectl, force_conflicts=True)
    built_in = (REPO / "roles/addons/files/metrics-server.yml").read_text()
    items = flatten([yaml.safe_load(built_in.replace("image: metrics-server", "image: example.test/metrics:v1"))])
    kubectl.apply(items)
    installed = deployment()["spec"]
    assert not sh(cluster, printed(PAGE, "name=metrics-server"))
    manifest = (cluster.directory / "metrics-server.yml").read_text()
    sync(cluster, manifest, "kube-system")
    assert deployment()["spec"] == installed and not kube_apply.ensure(kubectl, items, False).changed

    sync(cluster, manifest.replace("resolution=15s", "resolution=30s"), "kube-system")
    theirs = deployment()["spec"]
    for change, client in ((kube_apply.ensure, kubectl), (kube_apply.ensure, forcing), (kube_apply.remove, kubectl)):
        with pytest.raises(Refusal, match=f"{REFUSED}.*Deployment kube-system/metrics-server"):
            change(client, items, False)
    assert deployment()["spec"] == theirs != installed

    sh(cluster, printed(PAGE, "managedFields"))
    kube_apply.ensure(forcing, items, False)
    assert deployment()["spec"] == installed
