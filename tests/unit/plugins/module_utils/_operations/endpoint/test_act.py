# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps on files and ConfigMaps, killed after any of them: what is planned next ends with nothing left."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.systemd.unit import UnitState
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.endpoint import (
    certificate,
    cluster,
    node,
    plan,
)

NEW, OLD = "192.0.2.100:8443", "192.0.2.11:6443"
WANTED = plan.Wanted(NEW, (OLD,))
RUNNER = Runner(Programs())
KUBECONFIG = "clusters:\n- cluster:\n    certificate-authority-data: Q0E=\n    server: https://{}\n  name: kubernetes\n"
CONFIGURATION = f"apiServer: {{}}\ncertificatesDir: /etc/kubernetes/pki\ncontrolPlaneEndpoint: {OLD}\n"


@pytest.fixture
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A control plane whose kubelet still asks the endpoint."""
    for name in ("admin", "super-admin", "kubelet"):
        (tmp_path / f"{name}.conf").write_text(KUBECONFIG.format(OLD))
    (tmp_path / "scheduler.conf").write_text(KUBECONFIG.format("192.0.2.12:6443"))
    monkeypatch.setattr(node.paths, "KUBERNETES", str(tmp_path))
    monkeypatch.setattr(node.paths, "KUBELET_CONF", str(tmp_path / "kubelet.conf"))
    monkeypatch.setattr(node.api, "own_url", lambda: "https://192.0.2.12:6443")
    monkeypatch.setattr(node, "read_units", lambda _runner, _names: {"kubelet": UnitState("kubelet", started_at=2e9)})
    return tmp_path


def test_kubeconfigs_move_one_after_the_other(files: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def move(_runner: Runner, server: str) -> None:
        (files / "kubelet.conf").write_text(KUBECONFIG.format(server.partition("//")[2]))

    monkeypatch.setattr(node.kubelet_server, "move", move)
    monkeypatch.setattr(node.files, "BACKUP_ROOT", str(files / "backups"))
    left = []
    while (planned := node.observe(RUNNER, WANTED)).changed:
        left.append(len(planned.steps))
        node.act(RUNNER, replace(planned, steps=planned.steps[:1]), WANTED)
    assert left == [3, 2, 1]
    assert {name.name for name in files.glob("*.conf") if NEW in name.read_text()} == {
        "admin.conf", "super-admin.conf", "kubelet.conf"
    }  # fmt: skip


def test_a_kubelet_that_has_not_read_its_file_since_is_restarted(files: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for file in files.glob("*.conf"):
        file.write_text(KUBECONFIG.format(NEW))
    assert not node.observe(RUNNER, WANTED).changed
    monkeypatch.setattr(node, "read_units", lambda _runner, _names: {"kubelet": UnitState("kubelet", started_at=1e9)})
    assert [step.action for step in node.observe(RUNNER, WANTED).steps] == [plan.RESTART]


class Api:
    """What a cluster tells its nodes."""

    url = "https://192.0.2.11:6443"

    def __init__(self) -> None:
        template: dict[str, Any] = {"metadata": {"labels": {"k8s-app": "kube-proxy"}}}
        self.objects: dict[str, dict[str, Any]] = {
            cluster.PROXY_CONFIG: {"metadata": {}, "data": {cluster.PROXY_KEY: KUBECONFIG.format(OLD)}},
            cluster.CLUSTER_INFO: {"metadata": {}, "data": {"kubeconfig": KUBECONFIG.format(OLD), "jws": "x"}},
            cluster.PROXY: {"spec": {"template": template}},
        }
        self.configuration = CONFIGURATION

    def require_healthy(self) -> None:
        """It is."""

    def get(self, path: str) -> dict[str, Any] | None:
        return self.objects.get(path)

    def patch(self, path: str, body: Mapping[str, Any], kind: str = "") -> None:
        assert kind == (MERGE_PATCH if "configmaps" in path else "")
        path, __, query = path.partition("?")
        assert query == "fieldManager=kubeadm" or "configmaps" not in path
        self.objects[path] = _merged(self.objects[path], body)


def _merged(old: Mapping[str, Any], new: Mapping[str, Any]) -> dict[str, Any]:
    inner = {key: _merged(old.get(key) or {}, value) for key, value in new.items() if isinstance(value, Mapping)}
    return {**old, **new, **inner}


@pytest.fixture
def api(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Api:
    made = Api()

    @contextmanager
    def admin() -> Iterator[Api]:
        yield made

    def run(_runner: Runner, argv: list[str], _timeout: float) -> None:
        assert argv[:4] == ["init", "phase", "upload-config", "kubeadm"]
        made.configuration = Path(argv[-1]).read_text().partition("---\n")[2]

    for module in (cluster, certificate):
        monkeypatch.setattr(module, "admin", admin)
    monkeypatch.setattr(cluster.stored_configuration, "read", lambda _api: made.configuration)
    monkeypatch.setattr(cluster.command.paths, "RUN", str(tmp_path))
    monkeypatch.setattr(cluster.command, "run", run)
    monkeypatch.setattr(cluster, "rolled_out", lambda _item: True)
    monkeypatch.setattr(certificate, "own_node_name", lambda: "cp1")
    return made


def test_the_cluster_is_told_one_thing_after_the_other(api: Api) -> None:
    left = []
    while (planned := cluster.observe(WANTED)).changed:
        left.append(len(planned.steps))
        assert cluster.act(RUNNER, replace(planned, steps=planned.steps[:1]), WANTED) == []
    assert left == [4, 3, 2, 1]
    assert NEW in api.configuration
    assert api.objects[cluster.CLUSTER_INFO]["data"]["jws"] == "x"
    assert api.objects[cluster.PROXY]["spec"]["template"]["metadata"]["labels"] == {"k8s-app": "kube-proxy"}


def test_a_new_certificate_names_all_that_the_old_one_did(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    made: list[str] = []

    def renew(_runner: Runner, configuration: Any, names: list[str], url: str) -> None:
        assert (names, url) == (["192.0.2.100"], api.url)
        made.append(configuration("/run/x"))

    monkeypatch.setattr(certificate.reconfigure, "served_names", lambda _url: frozenset({"by-hand", "192.0.2.11"}))
    monkeypatch.setattr(certificate.reconfigure, "renew_certificate", renew)
    monkeypatch.setattr(certificate.paths, "CA_KEY", __file__)
    certificate.act(RUNNER, certificate.observe(WANTED), replace(WANTED, names=("api.example.com",)))
    assert all(text in made[0] for text in ("by-hand", "192.0.2.11", NEW, "certificatesDir: /run/x", '"name": "cp1"'))
