# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates of the pins from copies of upstream's files, and the check that fails when they are behind."""

from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import compatibility
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import newest, pin
from ansible_collections.kubeops.cluster.plugins.module_utils._version.releases import NEWEST_TESTED, OLDEST

from tools import collection_data, paths, pins, release_data

KNOWN = collection_data.release_data()
MANIFEST = "flannel-io/flannel/v9.10.0/Documentation/kube-flannel.yml"


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("a") as file:
        file.write(text)


def tag(upstream: Path, project: str, *tags: str) -> None:
    """As a git server lists them."""
    write(upstream / f"{project}.git/info/refs", "".join(f"003f{'0' * 40} refs/tags/{name}\n" for name in tags))


def promote(upstream: Path, source: pins.Source, digests: dict[str, list[str]]) -> None:
    image = {"name": source.image.rpartition("/")[2], "dmap": digests}
    write(upstream / pins.PROMOTED.format(source.project).removeprefix(f"{pins.RAW}/"), f"- {json.dumps(image)}\n")


@pytest.fixture(name="upstream")
def upstream_without_news(tmp_path: Path) -> Path:
    for name, source in {**pins.SOURCES, **pins.WATCHED}.items():
        pinned = KNOWN["pins"].get(name, {})
        tags = [pinned["version"]] if pinned else ["v1.0.0"]
        if source.image.startswith(pins.REGISTRY):
            promote(tmp_path, source, {"sha256:00": tags})
        else:
            tag(tmp_path, source.project, *tags)
    write(tmp_path / release_data.SCHEDULE, "schedules: []\n")
    return tmp_path


def updated(upstream: Path) -> tuple[dict[str, Any], list[str]]:
    update = pins.Update(release_data.from_directory(upstream), KNOWN)
    return update.data(), update.stale


def test_a_new_release_gets_the_checksum_of_its_file(upstream: Path) -> None:
    tag(upstream, "flannel-io/flannel", "v9.9.0", "v9.10.0", "v9.10.0^{}", "v9.11.0-rc.1", "chart/v10.0.0")
    write(upstream / MANIFEST, "kind: DaemonSet")
    found, stale = updated(upstream)
    digest = hashlib.sha256(b"kind: DaemonSet").hexdigest()
    assert found["pins"]["flannel"] == {"version": "v9.10.0", "url": f"{pins.RAW}/{MANIFEST}", "sha256": digest}
    assert found["pins"]["windows-flanneld"] == KNOWN["pins"]["windows-flanneld"]
    assert any(line.startswith("windows-flanneld: v9.10.0 is released, but") for line in stale)


def test_a_replaced_file_does_not_change_a_checksum(upstream: Path) -> None:
    write(upstream / pin("flannel").url.removeprefix(f"{pins.RAW}/"), "something else")
    assert updated(upstream)[0]["pins"]["flannel"] == KNOWN["pins"]["flannel"]


def test_a_pin_stays_in_its_series_and_remembers_the_earlier_image(upstream: Path) -> None:
    source, old = pins.SOURCES["metrics-server"], pin("metrics-server")
    promote(upstream, source, {"sha256:aa": [f"v{source.series}.99"], "sha256:bb": ["v7.0.0"]})
    found = updated(upstream)[0]
    new = found["pins"]["metrics-server"]
    assert (new["image"], new["sha256"]) == (f"{source.image}:v{source.series}.99", "aa")
    assert new["earlier"][old.version] == old.sha256
    assert found["newest"]["metrics-server"]["7.0"] == "7.0.0"


def test_a_chart_gets_the_checksums_of_its_earlier_releases(upstream: Path) -> None:
    tag(upstream, "cilium/cilium", "v9.0.1")
    write(upstream / "cilium-9.0.1.tgz", "chart")
    versions = ("1.0.0", pin("cilium").number, "9.0.0-rc.1", "9.0.0", "9.0.1")
    entries = {"cilium": [{"version": version, "digest": "aa"} for version in versions]}
    write(upstream / "index.yaml", json.dumps({"entries": entries}))
    known = {**pin("cilium").earlier, pin("cilium").version: pin("cilium").sha256}
    assert updated(upstream)[0]["pins"]["cilium"]["earlier"] == {**known, "v9.0.0": "aa"}


def test_the_check_names_what_is_behind_and_writes_nothing(upstream: Path, capsys: pytest.CaptureFixture[str]) -> None:
    before, series = release_data.TARGET.read_bytes(), pins.SOURCES["runc"].series
    tag(upstream, "opencontainers/runc", f"v{series}.99")
    assert release_data.main(["--check", "--from", str(upstream)]) == 1
    assert f"pins runc version: {pin('runc').version} -> v{series}.99" in capsys.readouterr().out
    assert release_data.TARGET.read_bytes() == before


def test_the_check_passes_only_if_every_source_was_read(upstream: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    current = {**KNOWN, **updated(upstream)[0]}
    monkeypatch.setattr(collection_data, "release_data", lambda: current)
    assert release_data.main(["--check", "--from", str(upstream)]) == 0
    for path in (release_data.SCHEDULE, "cilium/cilium.git/info/refs"):
        (upstream / path).rename(upstream / "aside")
        assert release_data.main(["--check", "--from", str(upstream)]) == 1
        (upstream / "aside").rename(upstream / path)


def test_copies_follow_their_pin(tmp_path: Path) -> None:
    old = pin("runc").number
    copy = tmp_path / pins.SOURCES["runc"].copies[0]
    write(copy, f"`v{old}`, not {old}0 or 10.{old}, but {old}.")
    pins.update_copies(tmp_path, KNOWN["pins"], {**KNOWN["pins"], "runc": {"version": "v9.0.1"}})
    assert copy.read_text() == f"`v9.0.1`, not {old}0 or 10.{old}, but 9.0.1."


@pytest.mark.parametrize(
    ("name", "copy"), [(name, copy) for name in pins.SOURCES for copy in pins.SOURCES[name].copies]
)
def test_every_copy_has_the_pinned_version(name: str, copy: str) -> None:
    assert pins.mention(pin(name).version).search((paths.ROOT / copy).read_text("utf-8"))


def test_calico_is_tested_with_the_kubernetes_that_gets_it() -> None:
    """No maintained Calico is tested with the oldest version."""
    for step in range(1, NEWEST_TESTED.minor - OLDEST.minor + 1):
        minor = OLDEST.plus(step)
        found = compatibility.published("calico", f"{minor}.0")
        assert found and found.number in compatibility.releases_for("Calico", minor)


@pytest.mark.parametrize(("running", "minor"), [("v1.7.2~ds1", "1.7"), ("2.3.4", "2.3"), ("0.1.0", ""), ("none", "")])
def test_the_newest_patch_release(running: str, minor: str) -> None:
    assert newest("containerd", running) == KNOWN["newest"]["containerd"].get(minor, "")
