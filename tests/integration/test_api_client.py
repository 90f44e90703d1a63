# SPDX-License-Identifier: GPL-3.0-or-later
"""The API client against a real API server."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import http
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server
from tests.e2e.cluster import FULL_ONLY

pytestmark = FULL_ONLY
MAPS, PODS = (object_path(resource, "", "default") for resource in ("configmaps", "pods"))
POD = {"metadata": {"name": "db-0"}, "spec": {"nodeName": "w1", "containers": [{"name": "main", "image": "app"}]}}


@pytest.fixture(scope="module", name="api")
def client(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ApiClient]:
    directory = tmp_path_factory.mktemp("api")
    with api_server.running(directory, "--watch-cache=false", "--disable-admission-plugins=ServiceAccount") as session:
        yield ApiClient(session.url, str(directory / CA), str(directory / IDENTITY))


def test_a_list_continues_after_a_compaction(api: ApiClient, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in "abcde":
        api.create(MAPS, {"metadata": {"name": name, "labels": {"list": "yes"}}, "data": {"key": name}})
    listed = api.each(f"{MAPS}?labelSelector=list", ("metadata.labels[list]",), page=2)
    assert next(listed) == {"metadata": {"name": "a", "namespace": "default", "labels": {"list": "yes"}}}
    newest = api.create(MAPS, {"metadata": {"name": "f"}}) or {}
    etcd = Path(api.ca_file).with_name(api_server.ETCD_URL).read_text()
    revision = {"revision": newest["metadata"]["resourceVersion"], "physical": True}
    http.get_json(f"{etcd}/v3/kv/compaction", method="POST", body=json.dumps(revision))
    request, answers = http.request, list[http.Response]()

    def recorded(url: str, **options: Any) -> http.Response:
        answers.append(request(url, **options))
        return answers[-1]

    monkeypatch.setattr(http, "request", recorded)
    assert [item["metadata"]["name"] for item in listed] == list("bcde")
    assert answers[0].status == 410
    assert json.loads(answers[1].body)["kind"] == "PartialObjectMetadataList"


def test_writes_that_only_seem_to_fail(api: ApiClient, monkeypatch: pytest.MonkeyPatch) -> None:
    request, failed, path = http.request, set[str](), f"{PODS}/db-0"

    def lost_once(url: str, **options: Any) -> http.Response:
        answer, method = request(url, **options), options["method"]
        if method == "GET" or method in failed:
            return answer
        failed.add(method)
        if method == "DELETE":  # as a StatefulSet would
            assert api.create(PODS, POD)
        return http.Response(500, {}, b"etcdserver: leader changed")

    monkeypatch.setattr(http, "request", lost_once)
    first = (api.create(PODS, POD) or {})["metadata"]
    change = {"metadata": {"resourceVersion": first["resourceVersion"], "labels": {"new": "yes"}}}
    assert (api.patch(path, change, MERGE_PATCH) or {})["metadata"]["labels"] == {"new": "yes"}
    api.delete(f"{path}?gracePeriodSeconds=0")
    replacement = (api.get(path) or {})["metadata"]
    assert replacement["uid"] != first["uid"]
    assert "deletionTimestamp" not in replacement
