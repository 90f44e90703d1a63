# SPDX-License-Identifier: GPL-3.0-or-later
"""Nothing is deleted through a mount or a link; what a machine is told by is found."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths as kubeadm_paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Step
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Result
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.reset import act, plan, probe

from tools import paths

FIXTURES = paths.ROOT / "tests/unit/fixtures"


class Runner:
    """Answers with what real programs printed."""

    def __init__(self, **answers: str) -> None:
        self.answers = answers
        self.asked: list[str] = []

    def which(self, name: str) -> str | None:
        return name if name in self.answers else None

    def run(self, argv: Sequence[str], **_options: Any) -> Result:
        self.asked.append(" ".join(argv))
        return Result(0, self.answers.get(argv[0], ""), "", 0.0, tuple(argv))


def test_interfaces_and_routes() -> None:
    links = Runner(ip=(FIXTURES / "iproute2/6.1.0/link.json").read_text())
    assert probe.interfaces(links) == ["lo", "kubeops0", "flannel.1", "cni0", "eth0", "veth1a2b", "docker0"]
    routes = Runner(ip=(FIXTURES / "iproute2/6.1.0/route.json").read_text())
    assert {("10.244.2.0/24", "147"), ("10.9.0.0/26", "80"), ("default", "")} <= {*probe.routes(routes)}


def test_a_mounted_file_system_keeps_its_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    data = tmp_path / "pods" / "volume" / "somebodys"
    data.mkdir(parents=True)
    monkeypatch.setattr(probe, "mounted", lambda: ("/", str(data)))
    with pytest.raises(KubeopsError, match=f"{data} was mounted there"):
        act.delete(tmp_path / "pods")
    assert data.exists()
    monkeypatch.setattr(probe, "mounted", lambda: ("/",))
    act.delete(tmp_path / "pods")
    assert not (tmp_path / "pods").exists()


def test_a_file_system_behind_a_link_keeps_its_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "disk" / "pods" / "volume").mkdir(parents=True)
    (tmp_path / "kubelet").symlink_to(tmp_path / "disk")
    monkeypatch.setattr(probe, "mounted", lambda: ("/", f"{tmp_path}/disk/pods/volume"))
    with pytest.raises(KubeopsError, match="was mounted there"):
        act.delete(tmp_path / "kubelet" / "pods")


def test_links_are_not_followed(tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "file").write_text("somebody's")
    (tmp_path / "tree").mkdir()
    (tmp_path / "tree" / "link").symlink_to(tmp_path / "data")
    act.delete(tmp_path / "tree")
    assert (tmp_path / "data" / "file").exists()


def test_what_is_still_mounted_is_named_with_its_users(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(probe, "mounted", lambda: (f"{tmp_path}/volume",))
    (tmp_path / "volume").mkdir()
    with (tmp_path / "volume" / "log").open("w"), pytest.raises(KubeopsError, match="cannot be unmounted") as error:
        act._unmount(Runner(), Step(plan.UNMOUNT, f"{tmp_path}/*", "", {"mounts": (f"{tmp_path}/volume",)}))
    assert "python" in error.value.seen or "pytest" in error.value.seen


def test_the_mark_of_a_reset_goes_last(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    own = tmp_path / "kubeops"
    mark = own / "unfinished.json"
    for name, value in {"KUBERNETES": tmp_path, "KUBEOPS": own, "UNFINISHED": mark}.items():
        monkeypatch.setattr(kubeadm_paths, name, str(value))
    (tmp_path / "manifests").mkdir()
    own.mkdir()
    mark.write_text("{}")
    (own / "audit.yaml").write_text("")
    left: list[list[str]] = []
    delete = act.delete

    def watched(path: Path) -> None:
        delete(path)
        left.append([file.name for file in own.iterdir()] if own.exists() else [])

    monkeypatch.setattr(act, "delete", watched)
    act._delete_kubernetes()
    assert left == [["audit.yaml", "unfinished.json"], ["unfinished.json"], []] or left[1:] == [["unfinished.json"], []]
    assert not tmp_path.exists()


def test_a_unit_that_is_set_aside_keeps_its_content(tmp_path: Path) -> None:
    unit = tmp_path / "kubelet.service"
    unit.write_text("theirs")
    runner: Any = Runner()
    act.carry_out(runner, [Step(plan.SET_ASIDE, str(unit), "")])
    assert [(path.suffix == ".service", path.read_text()) for path in tmp_path.iterdir()] == [(False, "theirs")]


def test_half_deleted_etcd_data_is_found_again(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupted(directory: Path) -> None:
        """The worst order: the files are gone, and the directories are left."""
        for file in filter(Path.is_file, directory.iterdir()):
            file.unlink()
        raise InterruptedError

    (tmp_path / "restored/member/snap").mkdir(parents=True)
    (tmp_path / "restored/restored.json").touch()
    monkeypatch.setattr(act.shutil, "rmtree", interrupted)
    with pytest.raises(InterruptedError):
        act.delete(tmp_path / "restored")
    assert list(probe.etcd_files([str(tmp_path)])) == [str(tmp_path / "restored")]
