# SPDX-License-Identifier: GPL-3.0-or-later
"""Which requests verify an API server, and which responses count against it."""

from __future__ import annotations

import json

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.http import Response
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import api_storage

STORED = ["create", "delete", "get", "list", "watch"]


def test_only_stored_resources_are_read() -> None:
    resources = [
        {"name": "bindings", "namespaced": True, "verbs": ["create"]},
        {"name": "componentstatuses", "namespaced": False, "verbs": ["get", "list"]},
        {"name": "nodes", "namespaced": False, "verbs": STORED},
        {"name": "pods", "namespaced": True, "verbs": STORED},
        {"name": "pods/status", "namespaced": True, "verbs": STORED},
    ]
    assert api_storage.object_paths("/api/v1", {"resources": resources}) == [
        "/api/v1/nodes/kubeops-storage-check",
        "/api/v1/namespaces/kube-system/pods/kubeops-storage-check",
    ]


@pytest.mark.parametrize(
    ("status", "text", "failure"),
    [
        (404, "not found", False),
        (409, "already exists", False),
        (403, "denied by ValidatingAdmissionPolicy", False),
        (500, "etcdserver: mvcc: database space exceeded", False),
        (500, "etcdserver: request timed out", True),
        (504, "Timeout: request did not complete", True),
        (429, "storage is (re)initializing", True),
        (401, "Unauthorized", True),
    ],
)
def test_responses(status: int, text: str, failure: bool) -> None:
    assert api_storage.is_failure(status, text) is failure


@pytest.mark.parametrize(
    ("status", "message", "blocks"),
    [
        (200, "an object that quotes: failed calling webhook", False),
        (500, "etcdserver: mvcc: database space exceeded", True),
        (500, 'Internal error occurred: failed calling webhook "a.example.com": connection refused', True),
        (400, 'admission webhook "a.example.com" denied the request', True),
        (422, "ValidatingAdmissionPolicy 'a' with binding 'a' denied request: failed expression: false", True),
        (403, 'User "system:anonymous" cannot patch resource "leases"', False),
        (500, "etcdserver: request timed out", False),
    ],
)
def test_what_blocks_writes_on_every_api_server(status: int, message: str, blocks: bool) -> None:
    cause = api_storage.blocking(Response(status, {}, json.dumps({"message": message}).encode()))
    assert cause == (f"HTTP {status}: {message}" if blocks else "")
