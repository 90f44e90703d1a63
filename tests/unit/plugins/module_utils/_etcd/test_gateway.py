# SPDX-License-Identifier: GPL-3.0-or-later
"""Error responses of etcd's gateway, and a truncated snapshot."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import http
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, LastingError
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.gateway import Gateway

OFF, AS_ETCD_SAYS = "etcd's gRPC gateway is disabled", "/promote returned HTTP"


# Recorded from etcd 3.5.1 (that with "error") and 3.6.8.
@pytest.mark.parametrize(
    ("status", "body", "lasting", "what"),
    [
        (404, "404 page not found\n", True, OFF),
        (404, '{"code":5,"message":"etcdserver: member not found"}', False, AS_ETCD_SAYS),
        (404, '{"error":"etcdserver: member not found","code":5,"message":"etcdserver: member not found"}',
         False, AS_ETCD_SAYS),
        (400, '{"code":3,"message":"etcdserver: given member URLs are invalid"}', True, AS_ETCD_SAYS),
        (400, '{"code":9,"message":"etcdserver: member ID already exist"}', False, AS_ETCD_SAYS),
        (400, '{"code":9,"message":"etcdserver: can only promote a learner member which is in sync with leader"}',
         False, AS_ETCD_SAYS),
        (503, '{"code":14,"message":"etcdserver: unhealthy cluster"}', False, AS_ETCD_SAYS),
        (503, '{"code":14,"message":"connection error: desc = ..."}', False, "cannot connect to its own etcd"),
        (503, '{"code":14,"message":"write tcp 127.0.0.1:59844->127.0.0.1:45585: write: broken pipe"}',
         False, "cannot connect to its own etcd"),
        (502, "<html>a proxy</html>", False, AS_ETCD_SAYS),
        (500, "[]", False, AS_ETCD_SAYS),
    ],
)  # fmt: skip
def test_what_asking_again_cannot_change(
    monkeypatch: pytest.MonkeyPatch, status: int, body: str, lasting: bool, what: str
) -> None:
    monkeypatch.setattr(http, "request", lambda *_, **__: http.Response(status, {}, body.encode()))
    with pytest.raises(KubeopsError) as raised:
        Gateway("https://192.0.2.1:2379", "", "", "").promote("7")
    assert isinstance(raised.value, LastingError) is lasting
    assert what in raised.value.what and raised.value.seen == body
    assert raised.value.details == {"status": status}


class Answer:
    """What http.client hands out of a snapshot whose connection ends between two lines."""

    status = 200

    def __iter__(self) -> Iterator[bytes]:
        yield b'{"result":{"remaining_bytes":"32768","blob":"AAAA"}}\n'


def test_a_connection_that_ends_between_two_lines_is_no_end(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(http, "open_stream", lambda *_, **__: contextlib.nullcontext(Answer()))
    parts = Gateway("https://192.0.2.1:2379", "", "", "")._snapshot_by_gateway()
    assert next(parts) == b"\0\0\0"
    with pytest.raises(
        KubeopsError, match=r"192\.0\.2\.1:2379/v3/maintenance/snapshot was interrupted.*32768 bytes remaining"
    ):
        next(parts)
