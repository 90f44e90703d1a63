# SPDX-License-Identifier: GPL-3.0-or-later
"""The role addons deploys each recipe of the manual to a real API server. No pod, hook or webhook runs.

Only the URLs of a recipe are replaced, by the paths that tests/published_charts.py finds.
"""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import addons

from tests import bare_cluster, helm_chart, published_charts
from tests.e2e.cluster import FULL_ONLY, REPO, PlaybookRun
from tests.recipes import recipes

pytestmark = [FULL_ONLY, helm_chart.with_helm]
PASSWORD = "correct-horse-battery"
# By heading, an object that the recipe must create, and a text in it that comes from the recipe's settings.
EXPECTED = {
    "MetalLB": ("metallb.io/v1beta1/namespaces/metallb-system/ipaddresspools/default", "192.0.2.200-192.0.2.220"),
    "Gateway API with Traefik": ("gateway.networking.k8s.io/v1/namespaces/traefik/gateways/traefik-gateway", '"All"'),
    "Replace ingress-nginx": ("apps/v1/namespaces/traefik/deployments/traefik", "--providers.kubernetesingressnginx"),
    "cert-manager": ("cert-manager.io/v1/clusterissuers/private-ca", '"secretName": "private-ca"'),
    "Local-path storage": ("storage.k8s.io/v1/storageclasses/local-path", 'is-default-class": "true"'),
    "Rook Ceph": ("ceph.rook.io/v1/namespaces/rook-ceph/cephclusters/rook-ceph", "^sdb$"),
    "Logs to Elasticsearch": ("apps/v1/namespaces/logging/daemonsets/fluent-bit", '"name": "elasticsearch"'),
    "Vertical Pod Autoscaler": (
        "apiextensions.k8s.io/v1/customresourcedefinitions/verticalpodautoscalers.autoscaling.k8s.io",
        "VerticalPodAutoscaler",
    ),
    "Flagger": ("apps/v1/namespaces/flagger-system/deployments/flagger", "gatewayapi:v1"),
    "Prometheus": ("monitoring.coreos.com/v1/namespaces/default/prometheusrules", "KubeopsEtcdWritesSlow"),
    "With Pod Security": ("/api/v1/namespaces/metallb-system", 'enforce": "privileged"'),
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[bare_cluster.BareCluster]:
    bare_cluster.require_helm_4()
    directory = tmp_path_factory.mktemp("recipes")
    shutil.copy(REPO / "docs/monitoring/prometheus_rule.yml", directory)
    with bare_cluster.running(directory, ["cp1"]) as made:
        yield made


@pytest.fixture(scope="module")
def deployed() -> dict[str, Any]:
    """The entries that the tests have deployed so far, by name. A later recipe may replace one."""
    return {}


def deploy(cluster: bare_cluster.BareCluster, variables: dict[str, Any]) -> PlaybookRun:
    run = cluster.succeeds("addons", "--diff", "--verbose", vault_elastic_password=PASSWORD, **variables)
    assert PASSWORD not in run.output
    return run


@pytest.mark.parametrize("heading", recipes())
def test_a_recipe_is_accepted(
    cluster: bare_cluster.BareCluster, deployed: dict[str, Any], heading: str, tmp_path: Path
) -> None:
    printed = recipes()[heading]
    entries = [
        one if isinstance(one, str) else published_charts.local(one, tmp_path) for one in printed[addons.VARIABLE]
    ]
    assert len(deploy(cluster, {**printed, addons.VARIABLE: entries}).changed_tasks) == len(addons.batches(entries))
    deployed.update({one if isinstance(one, str) else one["name"]: one for one in entries})
    path, text = EXPECTED[heading]
    assert text in json.dumps(cluster.api.get(path if path.startswith("/") else f"/apis/{path}"))


def test_a_second_run_with_all_recipes_changes_nothing(
    cluster: bare_cluster.BareCluster, deployed: dict[str, Any]
) -> None:
    if not deployed:
        pytest.skip("no recipe was deployed")
    assert not deploy(cluster, {addons.VARIABLE: list(deployed.values())}).changed_tasks
