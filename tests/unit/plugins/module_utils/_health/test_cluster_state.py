# SPDX-License-Identifier: GPL-3.0-or-later
"""Readers that share a ClusterState see the same cluster."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import http
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._health.state import ClusterState
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import probe
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient

CLIENT = ApiClient("https://up", "", "")


@pytest.fixture(name="sent")
def requests_sent(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    sent: list[str] = []

    def request(url: str, **_options: object) -> http.Response:
        sent.append(url)
        if url.startswith("https://down"):
            raise KubeopsError("timed out")
        return http.Response(200, {}, b'{"items": []}')

    monkeypatch.setattr(http, "request", request)
    return sent


def test_each_part_is_read_once_for_each_state(sent: list[str]) -> None:
    state = ClusterState.of(CLIENT)
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda _number: state.nodes(), range(8)))
    probe.nodes(ClusterState.of(state))
    assert sent == ["https://up/api/v1/nodes?limit=250"]
    ClusterState.of(CLIENT).nodes()
    assert len(sent) == 2


def test_an_error_is_kept_and_hides_no_other_part(sent: list[str]) -> None:
    state = ClusterState.of(CLIENT)
    assert [probe.api_server(state, "down").ready.reason for __ in range(2)] == ["timed out."] * 2
    assert len(sent) == 1
    assert probe.api_server(state, "up").ready.ready


def test_it_never_writes(sent: list[str]) -> None:
    with pytest.raises(TypeError):
        ClusterState.of(CLIENT).delete("/api/v1/nodes/w1")
    assert not sent
