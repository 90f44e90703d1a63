# SPDX-License-Identifier: GPL-3.0-or-later
"""Only the mirror pod of a stopped control plane pod is updated, through the kubelet's API server."""

from __future__ import annotations

import json
import threading
from contextlib import nullcontext
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import http
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import pod_start

OLD = cri.Sandbox("1", "etcd-cp1", "kube-system", True, "old", "file", {"component": "etcd"})
STOPPED = replace(OLD, ready=False)
NEW = replace(OLD, id="2", uid="new")
MIRROR_POD = "https://endpoint:8443/api/v1/namespaces/kube-system/pods/etcd-cp1"


@dataclass
class Node:
    """states: what the runtime lists in each poll. mirrored: the static pod in the API; None if the API is down."""

    states: list[list[cri.Sandbox]] = field(default_factory=list)
    mirrored: str | None = "old"
    patches: list[tuple[str, dict[str, Any]]] = field(default_factory=list)
    finished: threading.Event = field(default_factory=threading.Event)

    def sandboxes(self) -> list[cri.Sandbox]:
        if not self.states:
            self.finished.set()
            raise KubeopsError("the container runtime is down")
        return self.states.pop(0)

    def request(self, url: str, method: str, body: str | None, **_options: Any) -> http.Response:
        if self.mirrored is None:
            raise KubeopsError(f"no response from {url}")
        if method == "PATCH":
            self.patches.append((url, json.loads(body or "")["metadata"]))
        pod = {"metadata": {"uid": "mirror", "annotations": {pod_start.CONFIG_HASH: self.mirrored}}}
        return http.Response(200, {}, json.dumps(pod).encode())

    def go_through(self, states: list[list[cri.Sandbox]], mirrored: str | None) -> None:
        self.states, self.mirrored = list(states), mirrored
        with pod_start.without_back_off():
            assert self.finished.wait(30)


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    made, kubelet_conf = Node(), tmp_path / "kubelet.conf"
    kubelet_conf.write_text("clusters:\n- cluster:\n    server: https://endpoint:8443\n  name: kubernetes\n")
    monkeypatch.setattr(pod_start.paths, "KUBELET_CONF", str(kubelet_conf))
    monkeypatch.setattr(pod_start, "POLL_SECONDS", 0.001)
    monkeypatch.setattr(pod_start, "admin", lambda: nullcontext(ApiClient("https://own:6443", "ca", "identity")))
    monkeypatch.setattr(cri, "local", lambda _timeout: made)
    monkeypatch.setattr(http, "request", made.request)
    return made


def test_the_request_is_repeated_until_the_successor_runs(node: Node) -> None:
    node.go_through([[OLD], [OLD], [STOPPED], [], [STOPPED, NEW], [NEW]], "old")
    assert [(url, patch["uid"]) for url, patch in node.patches] == [(MIRROR_POD, "mirror")] * 2
    first, second = (patch["annotations"][pod_start.ANNOTATION] for _url, patch in node.patches)
    assert first != second


@pytest.mark.parametrize(
    ("states", "mirrored"),
    [
        pytest.param([[OLD], [OLD]], "old", id="still running"),
        pytest.param([[OLD], [STOPPED]], "new", id="mirror pod of the successor"),
        pytest.param([[OLD], [STOPPED]], None, id="no API server"),
        pytest.param([[STOPPED], [STOPPED]], "old", id="stopped earlier"),
        pytest.param([[replace(OLD, source="api")], []], "old", id="not a static pod"),
        pytest.param([[replace(OLD, labels={})], []], "old", id="another static pod"),
        pytest.param([], "old", id="no container runtime"),
    ],
)
def test_nothing_else_is_changed(node: Node, states: list[list[cri.Sandbox]], mirrored: str | None) -> None:
    node.go_through(states, mirrored)
    assert node.patches == []


@pytest.mark.usefixtures("node")
def test_an_error_in_the_block_ends_the_thread() -> None:
    before = threading.active_count()
    with pytest.raises(KubeopsError, match="kubeadm failed"), pod_start.without_back_off():
        raise KubeopsError("kubeadm failed")
    assert threading.active_count() == before
