# SPDX-License-Identifier: GPL-3.0-or-later
"""What ca_publish refuses before a rotation has begun, when no new CA exists."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.modules import ca_publish


def owned(name: str, kind: str, owner: str) -> dict[str, Any]:
    return {"namespace": "shop", "name": name, "ownerReferences": [{"kind": kind, "name": owner, "controller": True}]}


def pod(name: str, kind: str, owner: str) -> dict[str, Any]:
    spec = {"restartPolicy": "Always", "volumes": [{"name": "data", "emptyDir": {}}]}
    return {"metadata": owned(name, kind, owner), "spec": spec, "status": {"phase": "Running"}}


OBJECTS = {
    "configmaps": [{"metadata": {"namespace": "shop"}}],
    "deployments": [{"metadata": {"namespace": "shop", "name": "web"}, "spec": {"template": {"spec": {}}}}],
    "replicasets": [{"metadata": owned("web-1", "Deployment", "web")}],
    "pods": [pod("web-1-a", "ReplicaSet", "web-1"), pod("db-1", "Cluster", "db"), pod("import-a", "Job", "import")],
}


@pytest.mark.parametrize(
    ("upcoming", "scope", "named"),
    [(["ca"], "all", ["web-1-a", "db-1"]), (["sa"], "all", ["web-1-a"]), (["ca"], "system", []), (["ca"], "none", [])],
)
def test_pods_with_data_are_named(monkeypatch: pytest.MonkeyPatch, upcoming: list[str], scope: str, named: Any) -> None:
    def items(path: str, _fields: object = ()) -> list[Any]:
        return OBJECTS.get(path.partition("?")[0].rpartition("/")[2], [])

    client = SimpleNamespace(items=items, each=items, require_healthy=lambda: None)
    monkeypatch.setattr(ca_publish.api, "admin", lambda: nullcontext(client))
    params = {"stage": "observed", "upcoming": upcoming, "restart_workloads": scope, "at_once": 1, "timeout": 0}
    module: Any = SimpleNamespace(params=params, check_mode=True)
    with pytest.raises(Refusal) if named else nullcontext() as refused:
        assert not ca_publish.ensure(module)["changed"]
    said = str(refused.value) if refused else ""
    assert [name for name in ("web-1-a", "db-1", "import-a") if f"shop/{name} " in said] == named
