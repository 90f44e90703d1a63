# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore reads the traces of a migration from what a real API server has written to etcd."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import nullcontext
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import files, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.gateway import Gateway
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import probe
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import backups
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import stored
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server, migrations

Server = tuple[ApiClient, Gateway]


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    directory = tmp_path_factory.mktemp("api")
    with api_server.running(directory, "--disable-admission-plugins=ServiceAccount") as session:
        api = ApiClient(session.url, str(directory / CA), str(directory / IDENTITY))
        yield api, Gateway((directory / api_server.ETCD_URL).read_text(), "", "", "")


@pytest.fixture(autouse=True)
def own_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("MIGRATION", "MIGRATION_ENDED"):
        monkeypatch.setattr(paths, name, str(tmp_path / name))
    monkeypatch.setattr(files, "keep_aside", lambda *_: None)


def test_the_mark_follows_the_record(server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    api, etcd = server
    monkeypatch.setattr(backups, "admin", lambda: nullcontext(api))
    assert not backups.store({}) and not Path(paths.MIGRATION_ENDED).exists()
    backups.store(json.loads(migrations.record(runtime=migrations.TO_CONTAINERD)))
    assert not etcd.get(stored.MIGRATION)
    for phase in ("begin", "nodes", "nodes"):
        backups.store(json.loads(migrations.record(phase, network=migrations.TO_CALICO)))
        mark = [stored.text(etcd.get, (stored.MIGRATION, key)) for key in ("started", "phase")]
        assert mark == [migrations.STARTED, phase]
    assert backups.store({})
    assert not etcd.get(stored.MIGRATION)
    assert not Path(paths.MIGRATION).exists() and Path(paths.MIGRATION_ENDED).read_text().endswith("+00:00")


def test_a_stored_node(server: Server) -> None:
    api, etcd = server
    cidrs, key = ["10.244.1.0/24", "fd00:1::/64"], stored.NODES + b"w1"
    metadata = {"name": "w1", "labels": {"a": "b"}, "annotations": {"c": "d"}}
    api.create(object_path("nodes", ""), {"metadata": metadata, "spec": {"podCIDRs": cidrs}})
    assert stored.node_objects({key: etcd.get(key) or b""}) == {"w1": (cidrs, {"a": "b"}, {"c": "d"})}


def test_calico_s_pods_pass_the_verification_on_the_way_back_to_flannel(server: Server) -> None:
    api, __ = server
    api.create(object_path("nodes", ""), {"metadata": {"name": "w2"}, "spec": {"podCIDRs": ["10.244.2.0/24"]}})
    spec = {"nodeName": "w2", "containers": [{"name": "web", "image": "web"}]}
    api.create(object_path("pods", "", "default"), {"metadata": {"name": "web"}, "spec": spec})
    status = {"phase": "Running", "podIP": "10.244.77.3", "podIPs": [{"ip": "10.244.77.3"}]}
    api.patch(f"{object_path('pods', 'web', 'default')}/status", {"status": status}, MERGE_PATCH)
    assert list(probe.misplaced(api, probe.nodes(api), True)) == ["w2"]
    Path(paths.MIGRATION).write_text(migrations.record(network=migrations.TO_CALICO))
    assert probe.misplaced(api, probe.nodes(api), True) == {}
