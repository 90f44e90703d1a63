# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of five nodes with the README's inventory protects itself. The tests run in this order."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from . import protected
from .cluster import FIVE_NODES, FULL_ONLY, Cluster
from .conftest import KEEP, own_lab, pod_network
from .life.site import Client
from .test_check_cluster import ANY_HOST, statuses
from .test_remove_node import CONFIRMED
from .tour import LOGS, Tour

pytestmark = FULL_ONLY
CONTROL_PLANES = ("cp1", "cp2", "cp3")


@pytest.fixture(scope="module")
def site(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Iterator[Tour]:
    lab = make_cluster(own_lab("defaults"), version, FIVE_NODES)
    made = Tour(lab.lab_id)
    made.logs = LOGS.with_name("defaults")
    made.logs.mkdir(parents=True, exist_ok=True)
    network = None if pod_network() == "flannel" else pod_network()
    made.configure(**{**lab.variables(), "kubeops_cni": network})
    yield made
    if not KEEP:
        made.remove()


def assert_protected(site: Tour) -> None:
    assert all(protected.has_timers(site, host) for host in CONTROL_PLANES)
    assert protected.secret_is_readable(site)
    assert protected.files_with_secret(site, site.directory) == []
    for host in site.node_names:
        assert "ok" in site.kubectl("cp1", f"get --raw /api/v1/nodes/{host}/proxy/healthz")
    assert "--kubelet-certificate-authority" in site.sh("cp3", "pgrep -a kube-apiserver")
    assert Client(site).symptoms(60) == []
    assert site.play("create_cluster").changed_tasks == set()


def test_a_new_cluster_has_every_protection(site: Tour, tmp_path: Path) -> None:
    site.play("create_cluster")
    assert any(site.sh(host, f"ls {protected.SNAPSHOTS}/*.db", check=False) for host in CONTROL_PLANES)
    protected.store_secret(site)
    assert_protected(site)
    file = tmp_path / "check.json"
    site.play("check_cluster", check_cluster_fail_on="error", kubeops_json=str(file), **ANY_HOST)
    found = statuses(json.loads(file.read_text()))
    assert {found[name] for name in ("protection", "backups", "certificates", "drift")} == {"ok"}, file.read_text()


def test_every_control_plane_node_takes_its_own_verified_backup(site: Tour, tmp_path: Path) -> None:
    for host in CONTROL_PLANES:
        (tmp_path / host).mkdir()
        snapshot = protected.timer_backup(site, host, tmp_path / host)
        assert json.loads(Path(f"{snapshot}.json").read_text())["proof"]


def test_one_backup_of_a_timer_rebuilds_the_control_plane(site: Tour, tmp_path: Path) -> None:
    snapshot = protected.timer_backup(site, "cp2", tmp_path)
    shutil.rmtree(site.home)
    site.home.mkdir()
    site.install(dict.fromkeys(CONTROL_PLANES, "control_plane"))
    site.play("rebuild_cluster", kubeops_snapshot=str(snapshot), **CONFIRMED)
    assert_protected(site)


def test_the_final_backup_of_a_reset_rebuilds_the_cluster(site: Tour) -> None:
    run = site.play("reset_cluster", **CONFIRMED)
    site.play(
        "rebuild_cluster", kubeops_snapshot=re.findall(r"kubeops_snapshot=([\w/.-]+)", run.output)[-1], **CONFIRMED
    )
    assert_protected(site)
