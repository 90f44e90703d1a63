# SPDX-License-Identifier: GPL-3.0-or-later
"""The stage published, repeated for a workload whose restart one broken pod has stalled."""

from __future__ import annotations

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

    def __init__(self, kind: str) -> None:
        self.kind = kind
        self.deleted: list[str] = []
        template = {"metadata": {"annotations": {publish.ANNOTATION: "new"}}, "spec": {}}
        annotations = {publish.UNREADY_ANNOTATION: "new"}
        self.item: dict[str, Any] = {
            "metadata": {"namespace": "shop", "name": "agent", "uid": "u", "generation": 2, "annotations": annotations},
            "spec": {"replicas": 3, "template": template, "selector": {"matchLabels": {}}},
            "status": {"observedGeneration": 2},
        }
        self.pods = {f"w{n}": self.pod(f"w{n}", "old" if n else "new", ready=n > 0) for n in range(3)}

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
        found = {"pods": [*self.pods.values()], KINDS[self.kind]: [self.item]}
        return found.get(path.partition("?")[0].rpartition("/")[2], [])

    each = items

    def get(self, path: str) -> dict[str, Any] | None:
        return self.item if path.endswith("/agent") else None

    def delete(self, path: str) -> None:
        node = path.rpartition("-")[2]
        self.deleted.append(node)
        self.pods[node] = self.pod(node, "new", ready=True)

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


@pytest.mark.parametrize("kind", KINDS)
def test_a_workload_without_a_ready_pod_does_not_stop_the_run(kind: str) -> None:
    cluster = Cluster(kind)
    cluster.pods["w1"] = cluster.pod("w1", "old", ready=False)
    del cluster.pods["w2"]
    assert not cluster.publish()


@pytest.mark.parametrize("kind", ["DaemonSet", "StatefulSet"])
def test_ready_old_pods_stop_the_run_until_they_are_replaced(kind: str) -> None:
    cluster = Cluster(kind)
    with pytest.raises(KubeopsError, match="kubectl -n shop delete pod old-w1"):
        cluster.publish()
    assert not cluster.deleted
    cluster.delete("old-w1")
    cluster.delete("old-w2")
    assert not cluster.publish()
