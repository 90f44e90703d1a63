# SPDX-License-Identifier: GPL-3.0-or-later
"""The stage published, repeated for a workload whose restart one broken pod has stalled."""

from __future__ import annotations

import copy
from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.workload import KINDS
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.ca_rotation import publish
from ansible_collections.kubeops.cluster.plugins.modules import ca_publish

BEFORE, PUBLISHED = "2026-11-21T11:00:00Z", "2026-11-21T12:00:00Z"


class Cluster:
    """The new pod on w0 is broken. Every node's clock is late, so only the annotation shows that a pod is new."""

    def __init__(self, kind: str = "DaemonSet", healthy: int = 2, *, starts: bool = True) -> None:
        self.kind, self.starts = kind, starts
        self.deleted: list[str] = []
        self.old_spec = {"containers": [{"image": "agent:1"}]}
        template = {"metadata": {"annotations": {publish.ANNOTATION: "new"}}, "spec": copy.deepcopy(self.old_spec)}
        annotations = {publish.UNREADY_ANNOTATION: "new"}
        self.item: dict[str, Any] = {
            "metadata": {"namespace": "shop", "name": "agent", "uid": "u", "generation": 2, "annotations": annotations},
            "spec": {"replicas": healthy + 1, "template": template, "selector": {"matchLabels": {}}},
            "status": {"observedGeneration": 2},
        }
        self.pods = {f"w{n}": self.pod(f"w{n}", "old" if n else "new", ready=n > 0) for n in range(healthy + 1)}

    def pod(self, node: str, revision: str, *, ready: bool) -> dict[str, Any]:
        metadata = {
            "namespace": "shop",
            "name": f"{revision}-{node}",
            "uid": f"{revision}-{node}",
            "creationTimestamp": BEFORE,
            "labels": {"controller-revision-hash": revision},
            "annotations": {publish.ANNOTATION: revision},
            "ownerReferences": [{"kind": self.kind, "name": "agent", "uid": "u", "controller": True}],
        }
        status = {"phase": "Running", "startTime": BEFORE, "conditions": [{"type": "Ready", "status": str(ready)}]}
        return {"metadata": metadata, "spec": {"nodeName": node}, "status": status}

    def items(self, path: str, _fields: object = ()) -> list[dict[str, Any]]:
        revision = {**self.pod("", "new", ready=False), "revision": 2}
        found = {"pods": [*self.pods.values()], KINDS[self.kind]: [self.item], "controllerrevisions": [revision]}
        return found.get(path.partition("?")[0].rpartition("/")[2], [])

    each = items

    def get(self, path: str) -> dict[str, Any] | None:
        revision = {"data": {"spec": {"template": {"spec": self.old_spec}}}}
        return {"agent": self.item, "agent-old": revision}.get(path.rpartition("/")[2])

    def patch(self, _path: str, body: dict[str, Any], _kind: str) -> None:
        self.item["metadata"]["annotations"].update(body["metadata"]["annotations"])

    def delete(self, path: str) -> None:
        node = path.rpartition("-")[2]
        self.deleted.append(node)
        self.pods[node] = self.pod(node, "new", ready=self.starts)

    def require_healthy(self) -> None:
        pass

    def publish(self) -> bool:
        params = {"stage": "published", "upcoming": [], "restart_workloads": "all", "at_once": 1, "timeout": 0}
        module: Any = SimpleNamespace(params={**params, "error_budget": -1}, check_mode=False)
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(ca_publish.api, "admin", lambda: nullcontext(self))
            patch.setattr(ca_publish, "Runner", lambda _module: None)
            patch.setattr(ca_publish, "_require_budget", lambda *_arguments: None)
            patch.setattr(publish, "_mark", lambda: "new")
            patch.setattr(publish, "new_ca", lambda: True)
            patch.setattr(publish, "publication_times", lambda _client: {"shop": PUBLISHED})
            return bool(ca_publish.ensure(module)["changed"])


def test_the_pods_of_a_stalled_daemon_set_are_replaced_once() -> None:
    cluster = Cluster()
    assert [cluster.publish(), cluster.publish()] == [True, False]
    assert cluster.deleted == ["w1", "w2"]


@pytest.mark.parametrize("kind", KINDS)
def test_a_workload_without_a_ready_pod_does_not_stop_the_run(kind: str) -> None:
    cluster = Cluster(kind)
    cluster.pods["w1"] = cluster.pod("w1", "old", ready=False)
    del cluster.pods["w2"]
    assert not cluster.publish()


@pytest.mark.parametrize("risk", ["quorum", "last ready pod", "other template", "surge", "data"])
def test_a_risky_deletion_is_left_to_the_user(risk: str) -> None:
    cluster = Cluster("StatefulSet" if risk == "quorum" else "DaemonSet", 1 if risk == "last ready pod" else 2)
    if risk == "other template":
        cluster.old_spec["containers"][0]["image"] = "agent:0"
    if risk == "surge":
        cluster.item["spec"]["updateStrategy"] = {"rollingUpdate": {"maxSurge": 1}}
    if risk == "data":
        for pod in cluster.pods.values():
            pod["spec"]["volumes"] = [{"name": "data", "emptyDir": {}}]
    with pytest.raises(KubeopsError, match="kubectl -n shop delete pod old-w1"):
        cluster.publish()
    assert not cluster.deleted
    cluster.delete("old-w1")
    cluster.delete("old-w2")
    assert not cluster.publish()


def test_repeated_runs_lose_only_one_pod_if_new_ones_do_not_start() -> None:
    cluster = Cluster(healthy=4, starts=False)
    for message in ("on w1 is not ready", "shop/old-w2, shop/old-w3"):
        with pytest.raises(KubeopsError, match=message):
            cluster.publish()
    assert cluster.deleted == ["w1"]
