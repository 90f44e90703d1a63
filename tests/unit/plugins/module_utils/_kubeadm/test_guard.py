# SPDX-License-Identifier: GPL-3.0-or-later
"""Only what a restart endangers blocks it, and a lasting obstacle is reported at once."""

from __future__ import annotations

import contextlib
from datetime import datetime, timedelta, timezone
from itertools import count
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import guard
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.guard import FAILING, READY, STARTING, Peer

API, SCHEDULER, MANAGER = "kube-apiserver", "kube-scheduler", "kube-controller-manager"
NO_NETWORK = "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady"


def peer(name: str, not_ready: str = "", serves: bool = True, **pods: str) -> Peer:
    states = {**dict.fromkeys(guard.WHOLE_NODE, READY), **{f"kube-{key}": state for key, state in pods.items()}}
    return Peer(name, not_ready, serves, states)


WELL, OFF = peer("cp2"), peer("cp3", "NodeStatusUnknown", serves=False)
CRASHING = peer("cp3", scheduler=FAILING)


@pytest.mark.parametrize(
    ("names", "peers", "lasting"),
    [
        pytest.param(guard.WHOLE_NODE, [], [], id="the only control plane"),
        pytest.param(guard.WHOLE_NODE, [WELL, CRASHING], [], id="one standby scheduler is enough"),
        pytest.param([MANAGER, SCHEDULER], [WELL, OFF], [], id="a renewal needs no third control plane"),
        pytest.param([API, MANAGER], [CRASHING], [], id="the scheduler does not restart"),
        pytest.param([SCHEDULER], [CRASHING], [True], id="the last scheduler"),
        pytest.param([SCHEDULER], [OFF], [True], id="a stale pod status does not count"),
        pytest.param([SCHEDULER], [peer("cp2", scheduler=STARTING), CRASHING], [False], id="a standby is starting"),
        pytest.param([SCHEDULER], [Peer("cp2")], [False], id="mirror pods are being recreated"),
        pytest.param([API], [Peer("cp2")], [], id="an API server needs no mirror pod"),
        pytest.param([API], [WELL, OFF], [True], id="a machine is off"),
        pytest.param(["etcd"], [peer("cp2", serves=False)], [False], id="an API server is starting"),
        pytest.param(["etcd"], [peer("cp2", serves=False, apiserver=FAILING)], [True], id="an API server crashes"),
        pytest.param(["kubelet"], [peer("cp2", "NodeStatusUnknown")], [False], id="a kubelet has not reported yet"),
    ],
)
def test_obstacles(names: list[str], peers: list[Peer], lasting: list[bool]) -> None:
    assert [one.lasting for one in guard.obstacles(names, peers)] == lasting


@pytest.mark.parametrize(
    ("seen", "own_healthy", "most_seconds"),
    [(CRASHING, True, 10), (peer("cp3", scheduler=STARTING), True, 130), (CRASHING, False, 0)],
    ids=["crash loop", "starting", "this scheduler is down too, and may be repaired"],
)
def test_how_long_a_refusal_takes(
    seen: Peer, own_healthy: bool, most_seconds: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    seconds = count()
    monkeypatch.setattr(guard.clock, "monotonic", lambda: float(next(seconds)))
    monkeypatch.setattr(guard.clock.time, "sleep", lambda _seconds: None)
    monkeypatch.setattr(guard.probe, "own_node_name", lambda: "cp1")
    monkeypatch.setattr(guard.local_health, "healthy", lambda _name: own_healthy)
    monkeypatch.setattr(guard, "admin", contextlib.nullcontext)
    monkeypatch.setattr(guard, "observe", lambda _api, _node: [seen])
    if not most_seconds:
        assert guard.require_spare([SCHEDULER]) == 1
        return
    with pytest.raises(Refusal, match="kube-scheduler is not ready on cp3") as refused:
        guard.require_spare([SCHEDULER])
    assert refused.value.rule == "control_planes_one_at_a_time"
    assert most_seconds - 15 < next(seconds) <= most_seconds


def item(ready: str, reason: str = "", message: str = "", **status: Any) -> dict[str, Any]:
    condition = {"type": "Ready", "status": ready, "reason": reason, "message": message}
    return {"status": {"conditions": [condition] if ready else [], **status}}


@pytest.mark.parametrize(
    ("node", "reason"),
    [
        (item("True"), ""),
        (item(""), "no status yet"),
        (item("Unknown", "NodeStatusUnknown", NO_NETWORK), "NodeStatusUnknown"),
        (item("False", "KubeletNotReady", NO_NETWORK), ""),
        (item("False", "KubeletNotReady", f"[container runtime is down, {NO_NETWORK}]"), "KubeletNotReady"),
    ],
)
def test_a_missing_pod_network_does_not_count(node: dict[str, Any], reason: str) -> None:
    assert guard.why_not_ready(node) == reason


@pytest.mark.parametrize(
    ("ready", "state", "found"),
    [
        ("True", {"running": {}}, READY),
        ("False", {"running": {}}, STARTING),
        ("False", {"waiting": {"reason": "ContainerCreating"}}, STARTING),
        ("False", {"waiting": {"reason": "CrashLoopBackOff"}}, FAILING),
        ("False", {"terminated": {"exitCode": 1}}, FAILING),
    ],
)
def test_pod_state(ready: str, state: dict[str, Any], found: str) -> None:
    assert guard.pod_state(item(ready, containerStatuses=[{"state": state}])) == found


def test_an_api_server_is_found_without_its_mirror_pod() -> None:
    node = item("True", addresses=[{"type": "InternalIP", "address": "fd00::2"}])
    pod = {"metadata": {"annotations": {guard.ENDPOINT: "10.0.0.2:6444"}}}
    assert guard.api_server_urls(node, None, 6443) == ["https://[fd00::2]:6443"]
    assert guard.api_server_urls(node, pod, 6443) == ["https://10.0.0.2:6444", "https://[fd00::2]:6443"]


def test_without_leases_only_responses_count() -> None:
    silent_kubelet = peer("cp2", "NodeStatusUnknown", scheduler=FAILING)
    assert guard.obstacles(guard.WHOLE_NODE, guard.by_responses([silent_kubelet])) == []
    (found,) = guard.obstacles(["etcd"], guard.by_responses([silent_kubelet, OFF]))
    assert "cp3" in found.text and found.lasting


@pytest.mark.parametrize(("age", "expired"), [(39, False), (41, True), (-100, False)])
def test_expired_leases(age: int, expired: bool) -> None:
    lease = {"spec": {"renewTime": "2026-12-29T00:26:20.091928Z", "leaseDurationSeconds": 40}}
    now = datetime(2026, 12, 29, 0, 26, 20, tzinfo=timezone.utc) + timedelta(seconds=age)
    assert guard.has_expired(lease, now) is expired
    assert not guard.has_expired(None, now)
