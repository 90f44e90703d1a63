# SPDX-License-Identifier: GPL-3.0-or-later
"""Tokens and certificates for a node that joins."""

from __future__ import annotations

import time
from datetime import datetime, timezone
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import (
    config,
    credentials,
    revocation,
)


def test_a_node_that_is_resumed_keeps_its_object_and_is_only_no_more_ready() -> None:
    """kubeadm lets nobody join under the name of a Ready node."""
    sent: list[tuple[str, object]] = []

    def patch(path: str, body: object) -> object:
        sent.append((path, body))
        return body

    node = config.Node("w1", "192.0.2.21")
    told = credentials.forget_as_asked(cast(Any, SimpleNamespace(patch=patch)), None, node, "readiness")
    ((path, body),) = sent
    assert (told, path) == (["readiness of Node w1"], "/api/v1/nodes/w1/status")
    assert [(each["type"], each["status"]) for each in cast(Any, body)["status"]["conditions"]] == [
        ("Ready", "Unknown")
    ]


class SlowApi:
    """Refuses to create a Secret. stored: what it has by then."""

    def __init__(self, stored: dict[str, Any] | None) -> None:
        self.stored = stored

    def create(self, path: str, _body: dict[str, Any]) -> None:
        raise KubeopsError(f"the API server refused POST {path}", seen="HTTP 409: already exists")

    def get(self, path: str) -> dict[str, Any] | None:
        assert path.endswith("/secrets/bootstrap-token-abcdef")
        return self.stored


def test_a_token_that_a_slow_api_server_has_made_is_made() -> None:
    expires = datetime(2026, 12, 22, tzinfo=timezone.utc)
    credentials.grant_token(cast("Any", SlowApi({"kind": "Secret"})), "abcdef.0123456789abcdef", expires)
    with pytest.raises(KubeopsError, match="refused POST"):
        credentials.grant_token(cast("Any", SlowApi(None)), "abcdef.0123456789abcdef", expires)


UNSIGNED: dict[str, Any] = {"data": {"kubeconfig": "", "jws-kubeconfig-others": ""}}
SIGNED: dict[str, Any] = {"data": {"kubeconfig": "", "jws-kubeconfig-abcdef": ""}}


@pytest.mark.parametrize(("answers", "asked"), [([UNSIGNED, UNSIGNED, SIGNED, SIGNED], 3), ([None, SIGNED], 1)])
def test_a_token_is_handed_out_once_it_is_signed(
    monkeypatch: pytest.MonkeyPatch, answers: list[dict[str, Any] | None], asked: int
) -> None:
    left = list(answers)
    monkeypatch.setattr(time, "sleep", lambda _: None)
    credentials.await_signature(cast(Any, SimpleNamespace(get=lambda _: left.pop(0))), "abcdef.0123456789abcdef")
    assert len(answers) - len(left) == asked


@pytest.mark.parametrize("silent", [False, True])
def test_a_signature_that_does_not_come_is_left_to_kubeadm(monkeypatch: pytest.MonkeyPatch, silent: bool) -> None:
    asked: list[str] = []

    def get(path: str) -> dict[str, Any]:
        asked.append(path)
        if silent:
            raise KubeopsError("no answer")
        return UNSIGNED

    monkeypatch.setattr(credentials, "SIGNING_SECONDS", 0.0)
    credentials.await_signature(cast(Any, SimpleNamespace(get=get)), "abcdef.0123456789abcdef")
    assert asked == ["/api/v1/namespaces/kube-public/configmaps/cluster-info"]


@pytest.mark.parametrize(
    ("uploaded_by", "owner", "deleted"),
    [
        pytest.param("ours", "ours", ["kubeadm-certs", "ours"], id="its own"),
        pytest.param("theirs", "ours", ["ours"], id="those of the next control plane"),
        pytest.param("", "ours", ["ours"], id="the next one has ended already"),
        pytest.param("theirs", "", ["kubeadm-certs", "theirs"], id="no owner is named"),
        pytest.param("", "", [], id="nothing"),
    ],
)
def test_which_certificates_are_revoked(uploaded_by: str, owner: str, deleted: list[str]) -> None:
    secret = {"metadata": {"ownerReferences": [{"name": uploaded_by}]}} if uploaded_by else None
    asked: list[str] = []
    api = SimpleNamespace(
        get=lambda _: secret, delete=asked.append, delete_unchanged=lambda path, _: asked.append(path)
    )
    revocation.revoke(cast(Any, api), "abcdef", certificates=True, owner=owner)
    assert [path.rpartition("/")[2] for path in asked] == ["bootstrap-token-abcdef", *deleted]
