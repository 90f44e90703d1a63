# SPDX-License-Identifier: GPL-3.0-or-later
"""The real containerd tests configurations: that of Debian 12 and 13, and the bundle's. It needs no node."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import workdir
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import effective, files, handlers, trial
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.effective import IMAGES, OLD_CRI, RUNTIME
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.model import Settings, parse_version

from tests.e2e.cluster import BUNDLE, FULL_ONLY
from tools import packages

pytestmark = [FULL_ONLY, pytest.mark.skipif(os.geteuid() != 0, reason="needs root")]
RUNNER = Runner(Programs())


@pytest.fixture(scope="module", params=["bookworm", "trixie", "bundle"])
def binary(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("containerd")
    if request.param != "bundle":
        release = packages.DebianRelease(request.param, directory / "apt")
        return release.unpack(["containerd"], directory / "root", dependencies=False) / "usr/bin/containerd"
    for archive in sorted(BUNDLE.rglob("containerd*.tar.gz"))[-1:]:
        packages.run(["tar", "-xf", str(archive), "-C", str(directory)])
        return directory / "bin/containerd"
    return pytest.skip("the bundle has no containerd")


@pytest.fixture
def version(binary: Path, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.setenv("PATH", str(binary.parent), prepend=os.pathsep)
    room = tmp_path_factory.mktemp("r")
    monkeypatch.setattr(workdir, "room", lambda: str(room))
    return parse_version(RUNNER.run(["containerd", "--version"]).stdout)


def sections(version: str) -> tuple[str, str, str]:
    """This version's sections for runtimes and for images, and another version's."""
    return (OLD_CRI, OLD_CRI, RUNTIME) if version.startswith("1.") else (RUNTIME, IMAGES, OLD_CRI)


def tried(version: str, overrides: dict[str, Any], *, already: bool = False) -> list[str]:
    extra = handlers.parse(list(handlers.KINDS))
    settings = Settings("containerd", version, "example.test/pause:3", handlers=extra, overrides=overrides)
    text = files.config_files(settings)[0]["file"]["content"]
    return trial.run(
        trial.Trial(RUNNER, "containerd", text if already else "", text, list(effective.leaves(overrides)))
    )


def test_valid_settings_pass_and_touch_nothing(version: str, tmp_path: Path) -> None:
    own, images, other = sections(version)
    plugins: dict[str, Any] = {"io.containerd.gc.v1.scheduler": {"schedule_delay": "5m"}}
    for name in (own, other):
        plugins[name] = {"max_container_log_line_size": 5}
    plugins.setdefault(images, {})["max_concurrent_downloads"] = 7
    places = {"root": f"{tmp_path}/root", "state": f"{tmp_path}/state", "debug": {"address": f"{tmp_path}/debug"}}
    assert tried(version, {**places, "metrics": {"address": "127.0.0.1:1338"}, "plugins": plugins}) == []
    assert not list(tmp_path.iterdir()) and not list(Path(workdir.room()).iterdir())


def test_mirrors_would_stop_cri(version: str) -> None:
    mirrors = {"registry": {"mirrors": {"docker.io": {"endpoint": ["https://mirror.example.test"]}}}}
    with pytest.raises(Refusal, match=r"would not serve CRI.*config_path.*kubeops_registry_mirrors"):
        tried(version, {"plugins": {sections(version)[1]: mirrors}})


def test_a_section_of_another_version_is_refused_unless_the_node_has_it(version: str) -> None:
    overrides = {"plugins": {sections(version)[2]: {"containerd": {"runtimes": {"x": {"runtime_type": "a.b.v1"}}}}}}
    with pytest.raises(Refusal, match=r"no effect.*runtimes\.x\.runtime_type.*kubeops_node_runtimes"):
        tried(version, overrides)
    (warning,) = tried(version, overrides, already=True)
    assert "no effect" in warning


def test_misspelled_settings_are_named(version: str) -> None:
    cri = {"enable_selinu": False, "containerd": {"runtimes": {"runc": {"options": {"SystemdCgrop": True}}}}}
    with pytest.raises(Refusal, match=r"oom_scor, .*enable_selinu, .*SystemdCgrop, .*nothing"):
        tried(version, {"oom_scor": 1, "plugins": {sections(version)[0]: cri, "io.containerd.x.v1.nothing": {"a": 1}}})


def test_a_setting_that_a_drop_in_replaces_is_refused(version: str, tmp_path: Path) -> None:
    own = sections(version)[0]
    header = f'version = {2 if own == OLD_CRI else 3}\n[plugins."{own}"]\n'
    (tmp_path / "a.toml").write_text(f"{header}max_container_log_line_size = 9\n")
    with pytest.raises(Refusal, match=r"a drop-in file replaces.*max_container_log_line_size"):
        tried(version, {"imports": [f"{tmp_path}/*.toml"], "plugins": {own: {"max_container_log_line_size": 5}}})


def test_an_adopted_file_loses_nothing_unnoticed(version: str) -> None:
    own = sections(version)[0]
    theirs = RUNNER.run(["containerd", "config", "default"]).stdout.replace("oom_score = 0", "oom_score = -9")
    hardened = theirs.replace("enable_selinux = false", "enable_selinux = true").replace("/var/lib/containerd", "/data")

    def adopted(old: str, adoption: str, **overrides: Any) -> str:
        new = files.config_files(Settings("containerd", version, "example.test/pause:3", overrides=overrides))
        return " ".join(trial.run(trial.Trial(RUNNER, "containerd", old, new[0]["file"]["content"], [], adoption)))

    assert adopted(theirs, "refuse").endswith("config.toml removes oom_score.")
    with pytest.raises(Refusal, match=r"it removes plugins\S*\.enable_selinux, root\."):
        adopted(hardened, "refuse")
    assert "enable_selinux" in adopted(hardened, "accept")
    assert "selinux" not in adopted(hardened, "refuse", root="/data", plugins={own: {"enable_selinux": True}})
