# SPDX-License-Identifier: GPL-3.0-or-later
"""A changed file stays where its reader becomes healthy with it; else the file replaced comes back."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import component, local_health

RUNNER = Runner(Programs())
LOGGED = component.failure.Attempt("unknown flag")


@dataclass
class Process:
    """What reads one file: a new process once the file is another one; what it reads decides how it fares."""

    path: Path
    text: str = ""
    number: int = 0
    restarts: int = 0
    read: list[str] = field(default_factory=list)

    def attempt(self) -> str:
        """As one poll sees it. What dies is started again by the next."""
        text = self.path.read_text() if self.path.exists() else ""
        if text == "unreadable":
            raise KubeopsError("crictl ps failed")
        if text not in (self.text, "ignored") or text == "dies":
            self.text = text
            self.number += 1
            self.read.append(text)
        return str(self.number)

    def healthy(self) -> bool:
        return self.text in ("old", "new")

    def replace(self, texts: dict[str, str], **options: bool) -> None:
        process = self

        class Reader(component.Component):
            def instance(self) -> str:
                return process.attempt()

            def healthy(self) -> bool:
                return process.healthy()

            def reload(self, changed: Collection[str] = ()) -> None:
                process.restarts += 1

        self.attempt()
        Reader(RUNNER, "it").replace(texts, **options)


@pytest.fixture
def process(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Process]:
    clock = count()
    monkeypatch.setattr(component, "HEALTH_SECONDS", 30.0)
    monkeypatch.setattr(component, "ROLLBACK_SECONDS", 42.0)
    monkeypatch.setattr(component.clock, "monotonic", lambda: float(next(clock)))
    monkeypatch.setattr(component.clock.time, "sleep", lambda _seconds: None)
    monkeypatch.setattr(component.files, "keep_aside", lambda *_arguments: None)
    monkeypatch.setattr(component.failure, "observe", lambda *_arguments: LOGGED)
    return Process(tmp_path / "file")


@pytest.mark.parametrize(
    ("name", "flags", "url"),
    [
        ("etcd", [], "http://127.0.0.1:2381/health?exclude=NOSPACE"),
        (
            "etcd",
            ["listen-metrics-urls=http://192.0.2.1:2381,http://127.0.0.1:2381"],
            "http://192.0.2.1:2381/health?exclude=NOSPACE",
        ),
        ("kube-scheduler", ["bind-address=127.0.0.1"], "https://127.0.0.1:10259/healthz"),
        ("kube-scheduler", ["bind-address=192.0.2.1", "secure-port=9999"], "https://192.0.2.1:9999/healthz"),
        ("kube-controller-manager", ["bind-address=0.0.0.0"], "https://127.0.0.1:10257/healthz"),
    ],
)
def test_health_is_asked_where_the_manifest_says(
    name: str, flags: list[str], url: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(component.paths, "MANIFESTS", str(tmp_path))
    (tmp_path / f"{name}.yaml").write_text("".join(f"    - --{flag}\n" for flag in flags))
    assert local_health.url(name) == url


@pytest.mark.parametrize(
    ("old", "new", "options", "left", "words"),
    [
        pytest.param("old", "new", {}, "new", "", id="works"),
        pytest.param(
            "old",
            "dies",
            {},
            "old",
            "exited 3 times with the new settings; it was rolled back to the old settings",
            id="dies",
        ),
        pytest.param("old", "hangs", {}, "old", "did not become healthy within 30 s with the new", id="never healthy"),
        pytest.param("old", "ignored", {}, "old", "it was rolled back to the old settings", id="never read at all"),
        pytest.param(
            "old", "unreadable", {}, "old", "could not be restarted (crictl ps failed)", id="not to be watched"
        ),
        pytest.param("old", "dies", {"roll_back": False}, "dies", "it was not rolled back", id="no way back"),
        pytest.param("hangs", "dies", {}, "dies", "it was not rolled back", id="what was there did no better"),
        pytest.param("dies", "new", {}, "new", "", id="a bad one is corrected"),
        pytest.param(None, "new", {}, "new", "", id="there was none"),
    ],
)
def test_change(process: Process, old: str | None, new: str, options: dict[str, Any], left: str, words: str) -> None:
    if old is not None:
        process.path.write_text(old)
    said = ""
    try:
        process.replace({str(process.path): new}, **options)
    except KubeopsError as error:
        said = str(error)
        assert said.startswith("it: unknown flag.")
        assert "correct the setting and run again" in said
    assert (words in said) if words else said == ""
    assert process.path.read_text() == left
    assert process.restarts == (2 if left != new else 1)


def test_what_does_not_work_with_the_old_file_either_is_said(process: Process, monkeypatch: pytest.MonkeyPatch) -> None:
    process.path.write_text("old")
    monkeypatch.setattr(process, "healthy", lambda: process.read == ["old"])
    with pytest.raises(KubeopsError, match="after the rollback, it also did not become healthy within 42 s"):
        process.replace({str(process.path): "hangs"})
    assert process.path.read_text() == "old"


def test_one_good_look_is_not_enough(process: Process, monkeypatch: pytest.MonkeyPatch) -> None:
    """A kubelet answers for a moment before it finds that it cannot go on."""
    process.path.write_text("old")
    monkeypatch.setattr(process, "healthy", lambda: True)
    with pytest.raises(KubeopsError, match="exited 3 times"):
        process.replace({str(process.path): "dies"})


def test_a_file_that_was_not_there_goes_again(process: Process, tmp_path: Path) -> None:
    process.path.write_text("old")
    flags = tmp_path / "flags"
    with pytest.raises(KubeopsError):
        process.replace({str(process.path): "dies", str(flags): "x"})
    assert not flags.exists()


@pytest.mark.parametrize(
    ("running", "replaced", "manifest", "done"),
    [
        pytest.param("a", True, True, [], id="the kubelet watches manifests"),
        pytest.param("a", True, False, ["stop"], id="another file"),
        pytest.param("a", False, False, ["stop", "kubelet"], id="held back by the back-off"),
        pytest.param("", False, False, ["stop", "kubelet"], id="crash looping"),
    ],
)
def test_how_a_static_pod_is_restarted(
    running: str, replaced: bool, manifest: bool, done: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    calls: list[str] = []
    monkeypatch.setattr(component, "BACK_OFF_SECONDS", 0.0)
    monkeypatch.setattr(component.containers, "newest", dict)
    monkeypatch.setattr(component.containers, "running", lambda _name: running)
    monkeypatch.setattr(component.containers, "stop", lambda *_arguments: calls.append("stop"))
    monkeypatch.setattr(component.StaticPod, "instance", lambda _self: "b" if replaced else running)
    monkeypatch.setattr(component.Kubelet, "reload", lambda _self: calls.append("kubelet"))
    pod = component.StaticPod(RUNNER, "kube-scheduler")
    pod.reload([pod.manifest if manifest else "/etc/kubernetes/scheduler.conf"])
    assert calls == done


@pytest.mark.usefixtures("process")
@pytest.mark.parametrize(("name", "kubelet_restarts"), [("etcd", 0), ("kube-scheduler", 1)])
def test_etcd_waits_out_a_short_back_off(name: str, kubelet_restarts: int, monkeypatch: pytest.MonkeyPatch) -> None:
    restarts: list[str] = []
    monkeypatch.setattr(component.containers, "newest", dict)
    monkeypatch.setattr(component.containers, "running", lambda _name: "old")
    monkeypatch.setattr(component.containers, "stop", lambda *_arguments: None)
    monkeypatch.setattr(
        component.StaticPod, "instance", lambda _pod: "new" if component.clock.monotonic() > 40 else "old"
    )
    monkeypatch.setattr(component.kubelet_unit, "_systemctl", lambda _runner, verb: restarts.append(verb))
    component.StaticPod(RUNNER, name).reload()
    assert len(restarts) == kubelet_restarts


@pytest.mark.parametrize(
    ("attempt", "began", "kubelet", "expected"),
    [(1, 900, 100, True), (0, 900, 100, False), (1, 300, 100, False), (1, 900, 950, False)],
    ids=["restarted recently", "never restarted", "restarted long ago", "by an earlier kubelet"],
)
def test_when_the_kubelet_will_back_off(attempt: int, began: float, kubelet: float, expected: bool) -> None:
    assert component.will_back_off(component.cri.Container(began=began, attempt=attempt), kubelet, 1000.0) == expected
