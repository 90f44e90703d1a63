# SPDX-License-Identifier: GPL-3.0-or-later
"""Where an upgrade is rehearsed, and what the run says in the end."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import Finding
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import rehearsal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host


def result(finding: Finding, **given: Any) -> dict[str, Any]:
    found = {
        "version": "v1.36.3", "etcd_version": "3.6.8", "objects": 212, "seconds": {"all": 21.0},
        "findings": [finding.as_dict()],
    }  # fmt: skip
    return rehearsal.result(host(**given), plan={"host": "cp2"}, copies={"cp2": found})


def host(**given: Any) -> Host:
    variables = {
        "inventory_hostname": "cp2",
        "groups": {"control_plane": ["cp1", "cp2", "cp3"]},
        "ansible_play_hosts": ["cp2", "cp3"],
        "kubeops_version": "v1.36.3",
        "kubeops_package_source": "bundle",
        "rehearse_upgrade_fail": True,
    }
    return Host({**variables, **given})


def test_the_first_control_plane_that_answers() -> None:
    chosen = rehearsal.chosen(host())
    assert (chosen["host"], chosen["version"], chosen["patches"]) == ("cp2", "1.36.3", "")
    assert chosen["kubeadm"] == "/var/lib/kubeops/releases/v1.36.3/kubeadm"
    with pytest.raises(Refusal, match="preinstalled"):
        rehearsal.chosen(host(kubeops_package_source="preinstalled"))


@pytest.mark.parametrize(
    ("source", "check_mode", "between"),
    [("repository", False, ["pull_images"]), ("repository", True, []), ("bundle", False, [])],
)
def test_when_images_are_pulled(source: str, check_mode: bool, between: list[str]) -> None:
    chosen = rehearsal.chosen(host(kubeops_package_source=source, ansible_check_mode=check_mode))
    assert chosen["downloads"] == ["download", *between, "remove_downloads"]


def test_patches_do_not_replace_those_of_the_control_plane(tmp_path: Any) -> None:
    (tmp_path / "kube-apiserver.yaml").write_text("spec: {}\n")
    given = host(kubeops_patches=str(tmp_path))
    asked = rehearsal.patches(given)
    assert asked is not None
    (file,) = asked["files"]
    assert file["path"].startswith(f"{rehearsal.chosen(given)['patches']}/")
    assert file["path"].startswith(f"{rehearsal.PATCHES}/")


def test_a_warning_keeps_nothing_from_working() -> None:
    ignored = Finding("rehearsal.feature_gates", "warning", "Old is ignored", "take it out")
    found = result(ignored)
    assert found["works"]
    assert "The upgrade would work: Kubernetes v1.36.3 with etcd 3.6.8" in found["shown"][0]
    assert any("Old is ignored" in line for line in found["shown"])


def test_an_error_fails_the_run() -> None:
    removed = Finding("rehearsal.flags", "error", "--old is unknown", "take it out")
    with pytest.raises(KubeopsError, match=r"would fail(.|\n)*--old is unknown"):
        result(removed)
    found = result(removed, rehearse_upgrade_fail=False)
    assert not found["works"]
