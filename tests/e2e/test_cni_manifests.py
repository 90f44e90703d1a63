# SPDX-License-Identifier: GPL-3.0-or-later
"""Published pod networks are accepted by the real API server, in a server-side dry run.

Their images are not in a bundle of Kubernetes alone, so they are not run.
"""

from __future__ import annotations

import pytest

from tests.published_charts import bundled

from .cluster import Cluster
from .conftest import pod_network


def skips(plugin: str) -> list[pytest.MarkDecorator]:
    missing = f"the bundle has no manifest of {plugin} (kind manifest, docs/bundle.md)"
    return [
        pytest.mark.skipif(not bundled("manifest", plugin), reason=missing),
        pytest.mark.skipif(pod_network() == plugin, reason=f"{plugin} runs in this cluster (test_flannel)"),
    ]


def namespaces(cluster: Cluster) -> set[str]:
    return set(cluster.kubectl("cp1", "get namespaces -o name").split())


@pytest.mark.parametrize("plugin", [pytest.param(name, marks=skips(name)) for name in ("flannel", "calico", "cilium")])
def test_api_server_accepts_the_manifest(cluster: Cluster, plugin: str) -> None:
    there = namespaces(cluster)
    extra = {"kubeops_cni": plugin, "preflight_ignore": {"network.second": "a dry run"}}
    run = cluster.run("--check", "--diff", "--limit", "control_plane", extra=extra)
    assert run.rc == 0, run.tail()
    applied = [row for row in run.changed_tasks if row[0].endswith("Apply the pod network manifest")]
    assert len(applied) == 1, run.changed_tasks
    namespace = {"flannel": "kube-flannel", "calico": "kube-system", "cilium": "cilium-secrets"}[plugin]
    assert f"{plugin}" in run.output and namespace in run.output
    assert namespaces(cluster) <= there  # one may have been terminating
