# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a client of this control plane's own API server comes from, and what is said where there is none."""

from __future__ import annotations

import base64
import json
import socket
from collections.abc import Callable
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import http, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._health.state import ClusterState
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import api
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import control_plane

MANIFEST = "spec:\n  - command:\n    - kube-apiserver\n    - --advertise-address=192.0.2.1\n"
PEM = base64.b64encode(b"pem").decode()
ADMIN = f"users:\n- user:\n    client-certificate-data: {PEM}\n    client-key-data: {PEM}\n"


@pytest.fixture(autouse=True)
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(api, "API_SERVER_MANIFEST", str(tmp_path / "kube-apiserver.yaml"))
    monkeypatch.setattr(paths, "ADMIN_CONF", str(tmp_path / "admin.conf"))
    monkeypatch.setattr(paths, "RUN", str(tmp_path / "run"))
    return tmp_path


def test_the_own_api_server_is_asked(node: Path) -> None:
    (node / "kube-apiserver.yaml").write_text(MANIFEST)
    (node / "admin.conf").write_text(ADMIN)
    with api.admin() as client:
        assert client.url == "https://192.0.2.1:6443"
        assert Path(client.identity_file).read_text() == "pem\npem"


@pytest.mark.parametrize(
    ("manifest", "admin", "rule", "seen"),
    [
        (None, ADMIN, "not_a_control_plane", "kube-apiserver.yaml is missing"),
        (MANIFEST, None, "admin_conf_missing", "admin.conf is missing"),
        (MANIFEST, "users:\n- user:\n    token: abc\n", "admin_conf_missing", "embeds no client certificate"),
        (MANIFEST, ADMIN.replace(PEM, "A"), "admin_conf_missing", "embeds no client certificate"),
    ],
    ids=["a worker", "put away", "other means", "no base64"],
)
def test_without_one_the_refusal_says_which_file_lacks(
    node: Path, manifest: str | None, admin: str | None, rule: str, seen: str
) -> None:
    for name, text in (("kube-apiserver.yaml", manifest), ("admin.conf", admin)):
        if text is not None:
            (node / name).write_text(text)
    with pytest.raises(Refusal) as raised, api.admin():
        pass
    assert (raised.value.rule, seen in raised.value.seen) == (rule, True)
    assert rule in control_plane.TRY_NEXT


@pytest.mark.parametrize(
    ("readyz", "cluster_info", "url"),
    [(200, 200, "https://192.0.2.1:6443"), (500, 200, ""), (200, 404, ""), (200, 403, "")],
    ids=["serves the cluster", "not ready", "on an empty etcd", "knows no administrators"],
)
def test_programs_get_the_own_api_server_only_if_it_serves_the_cluster(
    node: Path, monkeypatch: pytest.MonkeyPatch, readyz: int, cluster_info: int, url: str
) -> None:
    def request(asked: str, **_options: object) -> http.Response:
        return http.Response(readyz if asked.endswith("/readyz") else cluster_info, {}, b'{"kind": "any"}')

    monkeypatch.setattr(http, "request", request)
    for name in ("https_proxy", "HTTPS_PROXY"):
        monkeypatch.delenv(name, raising=False)
    assert api.ready_url() == "", "this is no control plane yet"
    (node / "kube-apiserver.yaml").write_text(MANIFEST)
    (node / "admin.conf").write_text(ADMIN)
    assert api.ready_url() == url
    monkeypatch.setenv("https_proxy", "http://127.0.0.1:3128")
    assert api.ready_url() == "", "programs would ask the proxy for it"


@pytest.mark.parametrize(("status", "deleted"), [(200, True), (404, False), (409, False)])
def test_an_object_that_has_changed_since_it_was_seen_stays(
    monkeypatch: pytest.MonkeyPatch, status: int, deleted: bool
) -> None:
    sent: list[object] = []

    def request(_url: str, **options: object) -> http.Response:
        sent.append((options["method"], options["body"]))
        return http.Response(status, {}, b'{"kind": "Status"}')

    monkeypatch.setattr(http, "request", request)
    assert api.ApiClient("", "", "").delete_unchanged("/x", {"metadata": {"resourceVersion": "7"}}) is deleted
    assert sent == [("DELETE", '{"preconditions": {"resourceVersion": "7"}}')]


THROTTLED = http.Response(429, {"retry-after": "4"}, b"Too many requests, please try again later.")
PROTECTED = http.Response(429, {"retry-after": "10"}, b'{"details":{"causes":[{"reason":"DisruptionBudget"}]}}')
FOUND = http.Response(200, {}, b'{"kind": "any"}')


def serve(monkeypatch: pytest.MonkeyPatch, *answers: http.Response) -> list[float]:
    """Respond with these in turn; returns the client's pauses."""
    left, pauses = iter(answers), list[float]()
    monkeypatch.setattr(http, "request", lambda _url, **_options: next(left))
    monkeypatch.setattr(api.time, "sleep", pauses.append)
    return pauses


@pytest.mark.parametrize("kind", [api.ApiClient, ClusterState])
def test_a_throttled_request_is_repeated(monkeypatch: pytest.MonkeyPatch, kind: type[api.ApiClient]) -> None:
    pauses = serve(monkeypatch, THROTTLED, THROTTLED, FOUND)
    assert (kind("", "", "").get("/x"), pauses) == ({"kind": "any"}, [4, 4])


@pytest.mark.parametrize(
    ("answer", "retries", "expected"),
    [
        pytest.param(THROTTLED, True, [4, 4], id="throttled for longer than the timeout"),
        pytest.param(THROTTLED, False, [], id="a probe"),
        pytest.param(PROTECTED, True, [], id="a disruption budget"),
        pytest.param(http.Response(429, {}, b""), True, [], id="no Retry-After"),
        pytest.param(http.Response(429, {"retry-after": "0"}, b""), True, [1] * 10, id="no pause"),
        pytest.param(http.Response(504, {"retry-after": "1"}, b""), True, [], id="it may have been processed"),
    ],
)
def test_when_an_eviction_fails(
    monkeypatch: pytest.MonkeyPatch, answer: http.Response, retries: bool, expected: list[float]
) -> None:
    pauses = serve(monkeypatch, *[answer] * 20)
    with pytest.raises(KubeopsError) as raised:
        api.ApiClient("", "", "", retries=retries).evict("db-0", "default", "uid")
    assert (raised.value.details["status"], pauses) == (answer.status, expected)


BROKEN = http.Response(500, {}, b'{"message": "etcdserver: leader changed"}')
NAMED = {"metadata": {"name": "a"}, "data": {"key": "1"}}
CLIENT = api.ApiClient("", "", "")


def answer(body: object, status: int = 200) -> http.Response:
    return http.Response(status, {}, json.dumps(body).encode())


@pytest.mark.parametrize(
    ("call", "attempts"),
    [
        pytest.param(lambda: CLIENT.get("/x"), 5, id="a read"),
        pytest.param(lambda: CLIENT.patch("/x", {}), 5, id="a merge patch"),
        pytest.param(lambda: CLIENT.create("/x", NAMED), 5, id="an object with a name"),
        pytest.param(lambda: CLIENT.create("/x", {"metadata": {"generateName": "a-"}}), 1, id="a generated name"),
        pytest.param(lambda: CLIENT.patch("/x", {}, "application/json-patch+json"), 1, id="a JSON patch"),
        pytest.param(lambda: api.ApiClient("", "", "", retries=False).get("/x"), 1, id="a probe"),
    ],
)
def test_only_safe_requests_are_repeated(
    monkeypatch: pytest.MonkeyPatch, call: Callable[[], object], attempts: int
) -> None:
    pauses = serve(monkeypatch, *[BROKEN] * attempts)
    with pytest.raises(KubeopsError, match="leader changed"):
        call()
    assert len(pauses) == attempts - 1


def test_a_server_error_can_ask_for_a_longer_pause(monkeypatch: pytest.MonkeyPatch) -> None:
    pauses = serve(monkeypatch, *(http.Response(503, {"retry-after": seconds}, b"") for seconds in ("5", "60")))
    with pytest.raises(KubeopsError, match="HTTP 503"):
        CLIENT.get("/x")
    assert pauses == [5]


def test_a_server_that_is_down_gets_one_attempt(monkeypatch: pytest.MonkeyPatch) -> None:
    pauses = list[float]()
    monkeypatch.setattr(api.time, "sleep", pauses.append)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        with pytest.raises(KubeopsError, match="ConnectionRefusedError"):
            api.ApiClient(f"http://127.0.0.1:{closed.getsockname()[1]}", "", "").items("/x")
    assert not pauses


def test_a_conflict_after_a_failed_write_is_a_success_only_for_the_same_object(monkeypatch: pytest.MonkeyPatch) -> None:
    serve(monkeypatch, BROKEN, answer({}, 409), answer({**NAMED, "kind": "ConfigMap"}))
    assert CLIENT.create("/x", NAMED) == {**NAMED, "kind": "ConfigMap"}
    serve(monkeypatch, BROKEN, answer({}, 409), answer({**NAMED, "data": {"key": "2"}}))
    with pytest.raises(KubeopsError, match="HTTP 409"):
        CLIENT.create("/x", NAMED)


@pytest.mark.parametrize(
    ("answers", "error"),
    [
        ([http.Response(200, {}, b'{"items": [{}')] * 5, "is incomplete or is not JSON"),
        ([http.Response(200, {}, b"<html>")], "is incomplete or is not JSON"),
        ([FOUND], "is not a list"),
        ([answer({}, 404)], "HTTP 404"),
        ([answer({}, 403)], "HTTP 403"),
        ([answer({"items": [NAMED], "metadata": {"continue": "a"}}), answer({"metadata": {}}, 410)], "HTTP 410"),
    ],
)
def test_an_error_is_not_an_empty_list(
    monkeypatch: pytest.MonkeyPatch, answers: list[http.Response], error: str
) -> None:
    serve(monkeypatch, *answers)
    with pytest.raises(KubeopsError, match=error):
        CLIENT.items("/api/v1/pods")


def test_a_kind_that_is_not_installed_has_no_objects(monkeypatch: pytest.MonkeyPatch) -> None:
    serve(monkeypatch, answer({}, 404))
    assert CLIENT.items("/apis/example.com/v1/things") == []
