# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes are not Ready, of what the API says."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient
from ansible_collections.kubeops.cluster.plugins.modules import nodes_ready


def node(name: str, status: str = "True", reason: str = "KubeletReady") -> dict[str, Any]:
    conditions = [
        {"type": "MemoryPressure", "status": "False"},
        {"type": "Ready", "status": status, "reason": reason},
    ]
    return {"metadata": {"name": name}, "status": {"conditions": conditions}}


NEW = {"metadata": {"name": "w3"}, "status": {}}
ITEMS = [node("w1"), node("w2", "Unknown", "NodeStatusUnknown"), NEW, node("w4", "False", "KubeletNotReady")]


@pytest.mark.parametrize(
    ("wanted", "found"),
    [
        (["w1"], {}),
        ([], {}),
        (["w1", "w2"], {"w2": "Ready is Unknown: NodeStatusUnknown"}),
        (["w3", "w4"], {"w3": "the kubelet has not reported a status yet", "w4": "Ready is False: KubeletNotReady"}),
        (["w5"], {"w5": "there is no Node object"}),
    ],
)
def test_not_ready(wanted: list[str], found: dict[str, str]) -> None:
    assert nodes_ready.not_ready(ITEMS, wanted) == found


class Client:
    """An API that answers one list after the other; None stands for an API server that is not ready."""

    url = "https://192.0.2.1:6443"
    require_healthy = ApiClient.require_healthy

    def __init__(self, *answers: list[dict[str, Any]] | None) -> None:
        self.answers = list(answers)

    def ready(self) -> bool:
        if self.answers[0] is None:
            del self.answers[0]
            return False
        return True

    _recovers = ready

    def items(self, _path: str, _fields: object = ()) -> list[dict[str, Any]] | None:
        return self.answers.pop(0)


def test_a_node_that_comes_back_is_waited_for(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(nodes_ready.clock.time, "sleep", lambda _seconds: None)
    client = Client(None, [node("w1", "Unknown", "NodeStatusUnknown")], [node("w1")])
    assert nodes_ready.settled(client, ["w1"], 60) == {}
    assert client.answers == []


def test_without_time_it_is_looked_at_once() -> None:
    client = Client([node("w1", "Unknown", "NodeStatusUnknown")])
    assert nodes_ready.settled(client, ["w1"], 0) == {"w1": "Ready is Unknown: NodeStatusUnknown"}


def test_an_api_server_that_does_not_become_ready_is_refused() -> None:
    with pytest.raises(Refusal, match="is not ready"):
        nodes_ready.settled(Client(None, None), ["w1"], 0)


def test_for_workloads_the_api_server_is_not_waited_for() -> None:
    with pytest.raises(Refusal, match="is not ready"):
        nodes_ready.settled(Client(None, None, []), [], 300, [{"kind": "Deployment", "namespace": "a", "name": "b"}])


ROLLED_OUT = {"observedGeneration": 2, "replicas": 3, "updatedReplicas": 3, "readyReplicas": 3}


@pytest.mark.parametrize(
    ("strategy", "status", "reason"),
    [
        ({}, {}, ""),
        ({}, None, "it does not exist"),
        ({}, {"observedGeneration": 1}, "its controller has not seen the change yet"),
        ({}, {"readyReplicas": 2}, "3 of 3 pods are up to date, and 2 are ready"),
        ({}, {"replicas": 4}, "old pods are still running"),
        ({"rollingUpdate": {"partition": 2}}, {"updatedReplicas": 1}, ""),
        ({"rollingUpdate": {"partition": 1}}, {"updatedReplicas": 1}, "1 of 3 pods are up to date, and 3 are ready"),
        ({"type": "OnDelete"}, {"updatedReplicas": 0}, ""),
    ],
)
def test_a_workload_must_have_rolled_out(strategy: dict[str, Any], status: dict[str, int] | None, reason: str) -> None:
    spec = {"replicas": 3, "updateStrategy": strategy}
    item = None if status is None else {"metadata": {"generation": 2}, "spec": spec, "status": ROLLED_OUT | status}
    client = SimpleNamespace(
        ready=lambda: True, get={"/apis/apps/v1/namespaces/db/statefulsets/main": item}.__getitem__
    )
    found = nodes_ready.settled(client, [], 0, [{"kind": "StatefulSet", "namespace": "db", "name": "main"}])
    assert found == ({"StatefulSet db/main": reason} if reason else {})
