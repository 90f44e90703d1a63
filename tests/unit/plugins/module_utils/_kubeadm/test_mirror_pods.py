# SPDX-License-Identifier: GPL-3.0-or-later
"""When the kubelet is asked to start a replaced static pod."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import mirror_pods


@pytest.mark.parametrize(
    ("name", "manifest", "container", "api_server", "expected"),
    [
        pytest.param("etcd", "new", "", False, True, id="etcd needs no API server"),
        pytest.param("kube-apiserver", "new", "", False, True, id="the API server itself"),
        pytest.param("kube-scheduler", "new", "", True, True, id="a client"),
        pytest.param("kube-scheduler", "new", "", False, False, id="a client would exit"),
        pytest.param("etcd", "new", "id", True, False, id="still running"),
        pytest.param("kube-scheduler", "old", "", True, False, id="it has only exited"),
    ],
)
def test_may_start(monkeypatch, name, manifest, container, api_server, expected):
    monkeypatch.setattr(mirror_pods.static_pods, "manifest_text", lambda _name: manifest)
    monkeypatch.setattr(mirror_pods.containers, "running", lambda _name: container)
    monkeypatch.setattr(mirror_pods.local_health, "healthy", lambda _name: api_server)
    assert mirror_pods._may_start(name, "old") == expected
