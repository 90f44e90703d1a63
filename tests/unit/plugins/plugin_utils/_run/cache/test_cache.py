# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's cache never serves stale, damaged or untrusted code."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.cache import bytecode, payloads, store

from tools import paths

ZIP = f"{payloads.OURS}node_facts-ZIP_DEFLATED"


@pytest.fixture
def cache(tmp_path: Path) -> store.Store:
    return store.opened(tmp_path / "cache")


def test_entries_are_private(cache: store.Store, tmp_path: Path) -> None:
    cache.write("a", b"text")
    assert cache.read("a") == b"text"
    assert [path.stat().st_mode & 0o777 for path in (tmp_path / "cache", tmp_path / "cache/a")] == [0o700, 0o600]


@pytest.mark.parametrize("length", [0, 2, 6])
def test_an_entry_that_was_cut_short_is_missing(cache: store.Store, tmp_path: Path, length: int) -> None:
    cache.write("a", b"text")
    os.truncate(tmp_path / "cache/a", length)
    assert cache.read("a") is None


def test_only_a_private_directory_is_used(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, mode in (("shared", 0o770), ("private", 0o700)):
        (tmp_path / name).mkdir()
        (tmp_path / name).chmod(mode)
    (tmp_path / "link").symlink_to("private")
    assert [name for name in ("shared", "private", "link", "no/parent") if store.opened(tmp_path / name)] == ["private"]
    monkeypatch.setattr(store.os, "geteuid", lambda: tmp_path.stat().st_uid + 1)
    assert store.opened(tmp_path / "private") is None


def test_the_oldest_entries_are_pruned(cache: store.Store, tmp_path: Path) -> None:
    for second, name in enumerate("bca"):
        cache.write(name, b"x" * 96)
        os.utime(tmp_path / "cache" / name, (second, second))
    cache.prune(250)
    assert sorted(cache.names()) == ["a", "c"]


def test_bytecode_follows_the_content_and_not_the_time(cache: store.Store, tmp_path: Path) -> None:
    file = tmp_path / "one.py"
    for value in (1, 2, 1):
        file.write_text(f"VALUE = {value}\n")
        os.utime(file, (0, 0))
        cache.grown = False
        spec = bytecode.Finder(["package"], cache).find_spec("package.one", [str(tmp_path)])
        assert spec.loader.get_code("package.one").co_consts[0] == value
    assert not cache.grown
    assert bytecode.Finder(["package"], cache).find_spec("package2.one", [str(tmp_path)]) is None


def run_with(cache: store.Store, directory: Path, source: Path) -> payloads.Payloads:
    found = payloads.Payloads(cache, directory, [source, source.with_name("absent")])
    found.restore()
    return found


@pytest.mark.parametrize(
    ("during", "after", "kept"), [((), (), [ZIP]), ((), ("2",), []), (("2",), ("1",), []), ((), ("2", "1"), [ZIP])]
)
def test_zip_files_are_kept_for_the_same_sources(
    cache: store.Store, tmp_path: Path, during: tuple[str, ...], after: tuple[str, ...], kept: list[str]
) -> None:
    file = tmp_path / "source/deep/one.py"
    file.parent.mkdir(parents=True)
    file.write_text("1")
    first = run_with(cache, tmp_path / "first", tmp_path / "source")
    for name in (ZIP, f"{ZIP}.lock", f"{ZIP}-part", "ansible.modules.ping-ZIP_DEFLATED"):
        (tmp_path / "first" / name).write_text("zip")
    before = file.stat().st_ctime_ns
    while during and file.stat().st_ctime_ns == before:  # the file system's clock is coarse
        file.write_text(during[0])
    first.save()
    for text in after:
        file.write_text(text)
    run_with(cache, tmp_path / "second", tmp_path / "source")
    assert [path.name for path in (tmp_path / "second").iterdir()] == kept


def test_ansible_builds_a_module_once_and_no_option_is_stored(tmp_path: Path) -> None:
    file = {"path": str(tmp_path / "file"), "content": "{{ text }}", "backup": False}
    task = {"kubeops.cluster.managed_files": {"files": [file]}}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]))
    environment = {
        **{name: value for name, value in os.environ.items() if name != "KUBEOPS_NO_CACHE"},
        "ANSIBLE_HOME": str(tmp_path),
        "ANSIBLE_CALLBACK_PLUGINS": str(paths.ROOT / "playbooks/callback_plugins"),
    }
    built = []
    for text in ("first secret", "second secret"):
        argv = [Path(sys.executable).with_name("ansible-playbook"), "-vvvvv", f"-etext='{text}'", "play.json"]
        done = subprocess.run(argv, cwd=tmp_path, env=environment, capture_output=True, text=True, check=True)
        assert (tmp_path / "file").read_text() == text
        built.append("Including module_utils file" in done.stdout + done.stderr)
    assert built == [True, False]
    assert not [path for path in (tmp_path / "kubeops_cache").iterdir() if b"first secret" in path.read_bytes()]
