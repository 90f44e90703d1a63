# SPDX-License-Identifier: GPL-3.0-or-later
"""A member moves from its service to a static pod, on a simulated node that can lose power at any step."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.take_over import etcd, model
from ansible_collections.kubeops.cluster.plugins.modules.take_over import ensure

MANIFEST = "    - --initial-advertise-peer-urls=https://192.0.2.1:2380\n    - --name=cp1\n"
THEIRS = ("ca-key.pem", "etcd.service", "etcd", "etcdutl", "etcd.env")


class PowerCutError(Exception):
    """Ends the module without any cleanup."""


@dataclass
class Node:
    """steps: how many changes it survives."""

    root: Path
    service: bool = True
    pod_starts: bool = True
    other_works: bool = True
    steps: int = 100
    log: list[str] = field(default_factory=list)

    @property
    def pod(self) -> bool:
        return (self.root / "etcd.yaml").exists() and self.pod_starts

    def change(self, what: str) -> None:
        self.steps -= 1
        if self.steps < 0:
            raise PowerCutError
        self.log.append(what)

    def systemctl(self, verb: str, *_arguments: str) -> None:
        self.change(verb)
        self.service = {"enable": True, "disable": False}.get(verb, self.service)
        assert not (self.service and (self.root / "etcd.yaml").exists()), "both would use the data"

    def replace(self, texts: dict[str, str], **_options: Any) -> None:
        self.change("start pod")
        assert not self.service, "both would use the data"
        Path(etcd.MANIFEST).write_text(texts[etcd.MANIFEST], encoding="utf-8")
        if not self.pod_starts:
            raise KubeopsError("etcd exited 3 times", "unknown flag")

    def members_with_health(self) -> list[Member]:
        health = (self.service or self.pod, self.other_works, True)
        return [
            Member(str(n), f"m{n}", (f"https://192.0.2.{n}:2380",), (), healthy=one) for n, one in enumerate(health, 1)
        ]

    def members(self) -> list[Member]:
        return self.members_with_health()

    def run(self) -> Any:
        request = SimpleNamespace(
            runner=None, external_etcd={}, address="192.0.2.1", manifests={"etcd": MANIFEST}, systemctl=self.systemctl
        )
        return ensure(etcd.PARTS["etcd"], request, check_mode=False)

    def kept(self) -> set[str]:
        return {path.name for path in (self.root / "kept").rglob("*") if path.is_file()}


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    found, keep = Node(tmp_path), model.keep
    for name in THEIRS:
        (tmp_path / name).write_text(name)
    flags = SimpleNamespace(flags={"trusted-ca-file": str(tmp_path / "ca.pem")})
    for owner, name, value in (
        (etcd, "UNIT", str(tmp_path / "etcd.service")),
        (etcd, "MANIFEST", str(tmp_path / "etcd.yaml")),
        (etcd, "BIN_DIR", str(tmp_path)),
        (etcd, "MEMBERS_SECONDS", 0),
        (etcd, "_any_member", lambda _own: found),
        (etcd, "read_units", lambda *_given: {"etcd": SimpleNamespace(active=found.service, enabled=found.service)}),
        (etcd.unmanaged, "ENVIRONMENT", str(tmp_path / "etcd.env")),
        (etcd.etcd_unit, "find", lambda: flags),
        (etcd.leader, "transfer", lambda _own: found.change("transfer")),
        (etcd.local_health, "healthy", lambda _name: found.pod),
        (etcd.component, "StaticPod", lambda *_given, **_options: found),
        (etcd.static_pods, "stop", lambda *_given: (tmp_path / "etcd.yaml").unlink()),
        (etcd.static_pods, "STOPPED", str(tmp_path) + "/stopped"),
        (model, "KEPT", str(tmp_path / "kept")),
        (model, "keep", lambda path: (found.change("keep"), keep(path))),
    ):
        monkeypatch.setattr(owner, name, value)
    return found


def test_the_member_moves_once_and_cannot_bootstrap_a_cluster(node: Node) -> None:
    assert node.run().changed
    assert node.log[:3] == ["transfer", "disable", "start pod"]
    assert "--initial-cluster-state=existing" in (node.root / "etcd.yaml").read_text()
    assert node.kept() == {*THEIRS}
    assert not node.run().changed


@pytest.mark.parametrize("steps", range(9))
def test_an_interrupted_run_continues_and_starts_the_pod_once(node: Node, steps: int) -> None:
    node.steps = steps
    with pytest.raises(PowerCutError):
        node.run()
    node.steps = 100
    assert node.run().changed
    assert (node.service, node.pod, node.kept()) == (False, True, {*THEIRS})
    assert node.log.count("start pod") == 1 and "daemon-reload" in node.log


def test_the_service_returns_if_the_pod_fails(node: Node) -> None:
    node.pod_starts = False
    with pytest.raises(KubeopsError, match=r"runs as etcd\.service again.*unknown flag"):
        node.run()
    assert node.service and not node.kept()


def test_nothing_stops_while_another_member_is_down(node: Node) -> None:
    node.other_works = False
    with pytest.raises(Refusal, match="not healthy: m2"):
        node.run()
    assert node.log == []
