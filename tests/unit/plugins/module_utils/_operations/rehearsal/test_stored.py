# SPDX-License-Identifier: GPL-3.0-or-later
"""Kinds of objects in etcd, and those that an API server does not serve any more."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.http import Response
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rehearsal import stored
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rehearsal.stored import Resource, Stored

LEASE = b"k8s\x00" + bytes([0x0A, 31]) + bytes([0x0A, 22]) + b"coordination.k8s.io/v1" + bytes([0x12, 5]) + b"Lease"


def as_json(version: str, kind: str) -> bytes:
    return json.dumps({"apiVersion": version, "kind": kind}).encode()


class Etcd:
    """Keys in their order, and how often it was asked."""

    def __init__(self, keys: dict[str, bytes]) -> None:
        self.keys, self.asked = {key.encode(): value for key, value in sorted(keys.items())}, 0

    def first_from(self, key: bytes) -> tuple[bytes, bytes] | None:
        self.asked += 1
        return next(((one, value) for one, value in self.keys.items() if one >= key), None)


def test_one_object_of_each_kind_is_read() -> None:
    pods = {f"/registry/pods/ns{number}/one": as_json("v1", "Pod") for number in range(50)}
    etcd: Any = Etcd({
        **pods,
        "/other/key": b"",
        "/registry/apiregistration.k8s.io/apiservices/v1.": as_json("apiregistration.k8s.io/v1", "APIService"),
        "/registry/leases/kube-system/a": LEASE,
        "/registry/secrets/default/a": b"k8s:enc:secretbox:v1:key:...",
        "/registry/services/endpoints/default/a": as_json("v1", "Endpoints"),
        "/registry/services/specs/default/a": as_json("v1", "Service"),
        "/registryx": b"",
    })  # fmt: skip
    found = [(one.version, one.kind) for one in stored.kinds(etcd)]
    assert found == [
        ("apiregistration.k8s.io/v1", "APIService"),
        ("coordination.k8s.io/v1", "Lease"),
        ("v1", "Pod"),
        ("v1", "Endpoints"),
        ("v1", "Service"),
    ]
    assert etcd.asked == 7


def test_only_what_was_served_before_counts_as_dropped() -> None:
    data = [Stored("a.io/v1alpha1", "Old", "1"), Stored("b.io/v1", "Kept", "2"), Stored("v1", "RangeAllocation", "3")]
    before = stored.names([Resource("a.io/v1alpha1", "olds", "Old"), Resource("b.io/v1", "kepts", "Kept")])
    assert before == ["Kept.b.io", "Old.a.io"]
    assert stored.dropped(data, before, [Resource("b.io/v2", "kepts", "Kept")]) == data[:1]
    assert stored.dropped(data, before, [Resource("b.io/v2", "kepts", "Kept"), Resource("a.io/v1", "o", "Old")]) == []


class Api:
    """One resource cannot be read."""

    def each(self, path: str, page: int) -> list[dict[str, Any]]:
        if path.endswith("/broken"):
            raise KubeopsError("refused", seen="no kind Old is registered", details={"status": 500})
        return [{}] * 4


def test_objects_are_counted_and_errors_kept() -> None:
    api: Any = Api()
    resources = [
        Resource("v1", "pods", "Pod"),
        Resource("a.io/v1", "broken", "Old"),
        Resource("a.io/v1beta1", "broken", "Old"),
        Resource("a.io/v1", "reviews", "Review", listed=False),
        Resource("mine.io/v1", "things", "Thing", custom=True),
    ]
    assert stored.unreadable(api, resources) == (4, {"broken.a.io": "no kind Old is registered"})


@pytest.mark.parametrize("value", [b"", b"{", b"k8s:enc:aescbc"])
def test_what_does_not_say_its_kind(value: bytes) -> None:
    assert stored.of_value(value) == ("", "")


@pytest.mark.parametrize(
    ("status", "message", "unreadable"),
    [
        (500, 'no kind "Workload" is registered for version "scheduling.k8s.io/v1alpha1"', True),
        (500, "Internal error occurred: unable to transform key: no matching prefix found", True),
        (500, "etcdserver: request timed out", False),
        (500, "context deadline exceeded", False),
        (504, "Timeout: request did not complete within the allotted timeout", False),
        (429, "Too many requests, please try again later.", False),
        (0, "timed out", False),
    ],
)
def test_only_an_error_about_objects_makes_them_unreadable(
    monkeypatch: pytest.MonkeyPatch, status: int, message: str, unreadable: bool
) -> None:
    def respond(*_arguments: object) -> Response:
        if not status:
            raise KubeopsError("the API server did not respond", seen=message)
        return Response(status=status, headers={}, body=json.dumps({"message": message}).encode())

    monkeypatch.setattr(ApiClient, "persistently", respond)
    api, resources = ApiClient("https://127.0.0.1:1", "", ""), [Resource("v1", "pods", "Pod")]
    if unreadable:
        assert stored.unreadable(api, resources) == (0, {"pods": f"HTTP 500: {message}"})
    else:
        with pytest.raises(KubeopsError, match="it is unknown whether") as raised:
            stored.unreadable(api, resources)
        assert message in raised.value.seen
