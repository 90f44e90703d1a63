# SPDX-License-Identifier: GPL-3.0-or-later
"""The replacement of one node's kube-proxy, against a real API server. The test plays the DaemonSet controller."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.modules.kube_proxy_pod import replace
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server
from tests.e2e.cluster import FULL_ONLY

LABELS = {"k8s-app": "kube-proxy"}
PODS = object_path("pods", "", "kube-system")


def pod(name: str, version: str, **spec: Any) -> dict[str, Any]:
    containers = [{"name": "kube-proxy", "image": f"registry.k8s.io/kube-proxy:{version}"}]
    return {"metadata": {"name": name, "labels": LABELS}, "spec": {"containers": containers, **spec}}


@FULL_ONLY
def test_only_the_outdated_pod_of_this_node_is_replaced(tmp_path: Path) -> None:
    with api_server.running(tmp_path, "--disable-admission-plugins=ServiceAccount") as session:
        api = ApiClient(session.url, str(tmp_path / CA), str(tmp_path / IDENTITY))
        assert not replace(api, "w1", check_mode=False), "a cluster without kube-proxy"
        spec = {"selector": {"matchLabels": LABELS}, "template": pod("", "v1.36.3")}
        daemon_sets = object_path("daemonsets", "", "kube-system", "apps/v1")
        api.create(daemon_sets, {"metadata": {"name": "kube-proxy"}, "spec": spec})
        for node in ("w1", "w2"):
            api.create(PODS, pod(node, "v1.35.6", nodeName=node, terminationGracePeriodSeconds=0))
        assert replace(api, "w1", check_mode=True) and api.get(f"{PODS}/w1")
        with ThreadPoolExecutor() as pool:
            replaced = pool.submit(replace, api, "w1", check_mode=False)
            assert clock.until(lambda: api.get(f"{PODS}/w1") is None, 30)
            api.create(PODS, pod("new", "v1.36.3", nodeName="w1"))
            assert not replaced.done()
            ready = {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}
            api.patch(f"{PODS}/new/status", ready, MERGE_PATCH)
            assert replaced.result()
        assert api.get(f"{PODS}/w2") and not replace(api, "w1", check_mode=False)
