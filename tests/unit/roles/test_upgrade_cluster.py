# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages and images that an upgrade brings from a repository."""

from __future__ import annotations

from pathlib import Path

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, role, rolling

HOP = {"from": "1.35.6", "to": "1.36.3"}
PROXY = "http://127.0.0.1:3128"


@FULL_ONLY
def test_everything_is_fetched_and_no_program_is_replaced(tmp_path: Path) -> None:
    """Not even kubeadm: with another one, create_cluster would refuse the version that runs."""
    kubeadm, installed = tmp_path / "v1.36.3/kubeadm", tmp_path / "bin/kubeadm"
    installed.parent.mkdir()
    installed.touch()
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"], "workers": ["w1"]})
    facts = {"kubeops_upgrade": {"binaries": {"kubeadm": "1.35.6"}}, "cacheable": True}
    run = stage.run(
        [{"set_fact": facts}, role("upgrade_cluster", "prepare")],
        plan_upgrade_result={"road": {"hops": [HOP]}, "order": {"batches": [["w1"]]}},
        kubeops_package_source="repository",
        upgrade_cluster_bin_dir=str(installed.parent),
        kubeops_https_proxy=PROXY,
        __upgrade_cluster_releases=str(tmp_path),
    )
    assert run.returncode == 0, run.stdout
    assert {call.asked["step"] for call in stage.calls if call.module == "kubernetes_packages"} == {"download"}
    pulls = [(call.host, call.asked["kubeadm"]) for call in stage.calls if call.module == "kubelet_upgrade"]
    assert pulls == [("cp1", str(kubeadm)), ("w1", str(kubeadm))]


@FULL_ONLY
def test_packages_of_the_system_come_through_the_proxy(tmp_path: Path) -> None:
    """And nothing else that is done on a drained node goes there."""
    stage = Rehearsal(tmp_path, {"control_plane": [], "workers": ["w1"]}, decisions=())
    run = stage.run(
        rolling("node"),
        __rolling_update_stages=[],
        upgrade_cluster_os_packages=True,
        upgrade_cluster_group="workers",
        __rolling_update_batch=["w1"],
        kubeops_https_proxy=PROXY,
        __rolling_update_version="1.36.3",
    )
    assert run.returncode == 0, run.stdout
    assert [call.module for call in stage.calls if call.asked.get("proxy") == PROXY] == ["newest_packages"]
