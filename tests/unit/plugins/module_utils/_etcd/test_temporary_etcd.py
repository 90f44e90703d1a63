# SPDX-License-Identifier: GPL-3.0-or-later
"""What a failed test restore implies about the snapshot."""

from __future__ import annotations

import signal
import subprocess
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import child_process, temporary_etcd
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.temporary_etcd import NotProvenError

SILENT = "no answer from it"
WRITTEN = "#!/bin/sh\n"


class Finder:
    """No program but those that are named by their path."""

    def get_bin_path(self, arg: str, required: bool = False, opt_dirs: list[str] | None = None) -> str | None:
        return None if arg == "setpriv" else f"/usr/bin/{arg}"


@pytest.fixture
def trial(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[[str, str], object]:
    """Try a snapshot with an etcdutl and an etcd that are these scripts."""
    monkeypatch.setattr(temporary_etcd.workdir, "room", lambda: str(tmp_path))
    monkeypatch.setattr(temporary_etcd.os, "geteuid", lambda: 1)
    (tmp_path / "s.db").write_text("data")

    def run(etcdutl: str, etcd: str) -> None:
        if "sleep" in etcd:
            monkeypatch.setattr(temporary_etcd, "START_SECONDS", 0.3)
        programs = {}
        for name, text in (("etcdutl", etcdutl), ("etcd", etcd)):
            programs[name] = str(tmp_path / name)
            (tmp_path / name).write_text(WRITTEN + text)
            (tmp_path / name).chmod(0o700)
        with temporary_etcd.running(Runner(Finder()), programs, str(tmp_path / "s.db"), hashed=True):
            raise AssertionError("it started")

    return run


@pytest.mark.parametrize(
    ("etcdutl", "etcd", "kind", "words"),
    [
        ("echo no space left on device >&2; exit 1", "", NotProvenError, "no space left"),
        ("kill -9 $$", "", NotProvenError, "exit code -9"),
        ("echo expected sha256 >&2; exit 1", "", KubeopsError, "expected sha256"),
        ("true", "echo panic: page 7; exit 2", KubeopsError, "panic: page 7"),
        ("true", "kill -9 $$", NotProvenError, "did not start"),
        ("true", "exec sleep 9", NotProvenError, "did not start"),
    ],
)
def test_only_what_etcd_says_of_the_data_is_held_against_it(
    trial: Callable[[str, str], object], etcdutl: str, etcd: str, kind: type[KubeopsError], words: str
) -> None:
    with pytest.raises(KubeopsError, match=words) as raised:
        trial(etcdutl, etcd)
    assert raised.type is kind


def test_without_room_nothing_is_tried(trial: Callable[[str, str], object], monkeypatch: pytest.MonkeyPatch) -> None:
    """The etcd that serves may have its log on the same disk."""
    free = SimpleNamespace(free=child_process.ROOM_FOR_LOG + temporary_etcd.RESERVE + 3)
    monkeypatch.setattr(temporary_etcd.shutil, "disk_usage", lambda _place: free)
    with pytest.raises(NotProvenError, match="not enough disk space"):
        trial("exit 1", "exit 1")


def test_the_process_of_an_interrupted_run_is_killed_and_no_other(tmp_path: Path) -> None:
    work = tmp_path / "work"
    work.mkdir()
    (tmp_path / "link").symlink_to(work)
    with (
        (work / "log").open("ab") as log,
        subprocess.Popen(["sleep", "9"], cwd=work, stdout=log) as left,
        subprocess.Popen(["tail", "-f", "log"], cwd=work, stdout=subprocess.DEVNULL) as reader,
    ):
        temporary_etcd.end_processes(str(tmp_path / "link"))
        reader.terminate()
        assert (left.wait(), reader.wait()) == (-signal.SIGKILL, -signal.SIGTERM)


@pytest.mark.parametrize(
    ("details", "unanswered"),
    [
        ({}, True),
        ({"status": 503}, True),
        ({"status": 504}, True),
        ({"status": 400}, False),
        ({"check": "proof"}, False),
    ],
)
def test_an_answer_is_the_data_s(details: dict[str, object], unanswered: bool) -> None:
    assert temporary_etcd._unanswered(KubeopsError(SILENT, details=details)) is unanswered
