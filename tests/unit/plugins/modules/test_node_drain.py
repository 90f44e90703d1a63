# SPDX-License-Identifier: GPL-3.0-or-later
"""What refuses a drain before anything is cordoned, and what the drain itself waits for."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain import model, predict
from ansible_collections.kubeops.cluster.plugins.modules import node_drain

LABELS = {"app": "web"}
NODES = (model.Node("w1"), model.Node("w2"))
PODS = (model.Pod("shop", "web-1", "w1", owner="ReplicaSet/web", labels=LABELS),)


def seen(allowed: int, desired: int, expected: int = 2) -> predict.Seen:
    return predict.Seen(
        NODES, PODS, (model.Budget("shop", "web", {"matchLabels": LABELS}, False, allowed, 1, desired, expected),)
    )


@pytest.mark.parametrize(
    ("state", "found", "refused"),
    [
        pytest.param("drained", seen(1, 1), False, id="allowed"),
        pytest.param("drained", seen(0, 1), False, id="busy, and evicting waits for it"),
        pytest.param("drained", seen(0, 2), True, id="never allowed"),
        pytest.param("drainable", seen(0, 1), True, id="still busy when the time to settle is up"),
    ],
)
def test_what_refuses(monkeypatch: pytest.MonkeyPatch, state: str, found: predict.Seen, refused: bool) -> None:
    monkeypatch.setattr(node_drain.read, "observe", lambda _client: found)
    client: Any = None
    options = {"state": state, "delete_empty_dir": False, "evict_unmanaged": False, "settle_timeout": -1}
    options |= {"removing": [], "abandon_local_volumes": False, "timeout": 300, "grace_period": -1}
    module: Any = SimpleNamespace(params=options, check_mode=False)
    if refused:
        with pytest.raises(Refusal, match="nothing was cordoned"):
            node_drain._require_drainable(module, client, [["w1"]], transient=state == "drainable")
    else:
        node_drain._require_drainable(module, client, [["w1"]], transient=state == "drainable")


def test_settled_fails_for_degraded_storage_and_only_warns_in_check_mode() -> None:
    volumes = {"items": [{"metadata": {"name": "data"}, "status": {"robustness": "degraded"}}]}
    client: Any = SimpleNamespace(pages=lambda path: [volumes] if "longhorn" in path else [], each=lambda _path: [])
    module: Any = SimpleNamespace(check_mode=True, params={"wait_for": None, "wait_timeout": 0})
    assert "degraded" in node_drain._settled(module, client)["warnings"][0]
    module.check_mode = False
    with pytest.raises(Refusal, match="degraded"):
        node_drain._settled(module, client)


@pytest.mark.parametrize(
    ("report", "check_mode", "seconds", "fails"),
    [(False, False, 600, True), (False, True, 0, False), (True, False, 30, False), (True, True, 30, False)],
)
def test_a_node_without_its_pod_network_stays_cordoned(
    monkeypatch: pytest.MonkeyPatch, report: bool, check_mode: bool, seconds: int, fails: bool
) -> None:
    waits: list[float] = []
    uncordoned: list[str] = []
    monkeypatch.setattr(node_drain.read, "node", lambda _, name: model.Node(name, unschedulable=True, cordoned_by="us"))
    monkeypatch.setattr(node_drain.agents, "wait", lambda *given: waits.append(given[2]) or {"w2": ["no pod"]})
    monkeypatch.setattr(node_drain.act, "uncordon", lambda _client, name: uncordoned.append(name))
    options = {"reason": "us", "extended_resources": False, "wait_timeout": 600, "pod_network": True}
    module: Any = SimpleNamespace(params={**options, "report_offline": report}, check_mode=check_mode)
    client: Any = None
    if fails:
        with pytest.raises(KubeopsError, match="does not work on w2"):
            node_drain._schedulable(module, client, ["w1", "w2"])
    else:
        assert node_drain._schedulable(module, client, ["w1", "w2"])["offline"] == {"w2": ["no pod"]}
    assert (waits, uncordoned) == ([seconds], [] if check_mode else ["w1"])
