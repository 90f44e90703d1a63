# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages and images that an upgrade brings from a repository."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, role, rolling

HOP = {"from": "1.35.6", "to": "1.36.3"}
PROXY = "http://127.0.0.1:3128"
# It writes down how it was called, and lists images as kubeadm does from its own registry and from a mirror.
PROGRAM = """#!/bin/sh
case "$*" in */dev/stdin*) cat > /dev/null ;; esac
echo "$0 $* via $https_proxy" >> "$CALLED"
echo registry.k8s.io/kube-apiserver:v1.36.3
echo registry.k8s.io/kube-proxy:v1.36.3
echo registry.k8s.io/coredns/coredns:v1.14.2
echo mirror.example.com:5000/k8s/coredns:v1.14.2
echo registry.k8s.io/pause:3.10.1
"""


@FULL_ONLY
def test_everything_is_fetched_through_the_proxy_and_no_program_is_replaced(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Not even kubeadm: with another one, create_cluster would refuse the version that runs."""
    kubeadm, installed, called = tmp_path / "v1.36.3/kubeadm", tmp_path / "bin/kubeadm", tmp_path / "called"
    for program in (kubeadm, installed):
        program.parent.mkdir(exist_ok=True)
        program.write_text(PROGRAM)
        program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{installed.parent}{os.pathsep}{os.environ['PATH']}")
    monkeypatch.setenv("CALLED", str(called))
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
    assert called.read_text().splitlines() == [
        f"{kubeadm} config images pull --config=/dev/stdin via {PROXY}",
        f"{kubeadm} config images list --config=/dev/stdin via {PROXY}",
    ]
    (pull,) = (call for call in stage.calls if call.module == "kubelet_upgrade")
    assert (pull.host, pull.asked["state"]) == ("w1", "pulled")
    assert pull.asked["images"] == [
        "registry.k8s.io/kube-proxy:v1.36.3",
        "registry.k8s.io/coredns/coredns:v1.14.2",
        "mirror.example.com:5000/k8s/coredns:v1.14.2",
        "registry.k8s.io/pause:3.10.1",
    ]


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
