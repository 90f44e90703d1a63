# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster is stopped, loses its power, and is started. The tests share one cluster, and run in this order."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.virtual_machine import eventually, reboot

from . import power
from .cluster import FIVE_NODES, FULL_ONLY, Cluster, PlaybookRun
from .conftest import KEEP, own_lab

pytestmark = FULL_ONLY
NODES = ("cp1", "cp2", "cp3", "w1", "w2")
CONFIRMED = {"kubeops_confirm": "kubernetes"}


@pytest.fixture(scope="module")
def site(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Iterator[Cluster]:
    made = make_cluster(own_lab("power"), version, FIVE_NODES)
    made.sh("w2", power.CAP)
    made.sh("w1", "systemctl mask --now systemd-logind")
    power.deploy(made.created())
    yield made
    if not KEEP:
        made.remove()


@pytest.fixture
def unchanged(site: Cluster) -> Iterator[None]:
    """Afterwards, the same pods are ready, and the same node is cordoned."""
    before = power.state(site)
    power.events(site)
    yield
    assert power.state(site) == before
    site.assert_healthy(NODES)


def succeeds(site: Cluster, playbook: str, *options: str, **extra: object) -> PlaybookRun:
    run = site.run(*options, playbook=playbook, extra=extra)
    assert run.rc == 0, run.tail()
    return run


def processes(site: Cluster) -> str:
    return "".join(site.sh(node, "pgrep -l '^(kube|etcd|coredns)' || true") for node in NODES)


@pytest.mark.usefixtures("unchanged")
class TestTheEarlierStateReturns:
    def test_dry_runs_and_refusals(self, site: Cluster) -> None:
        planned = succeeds(site, "stop_cluster", "--check", stop_cluster_power_off=True)
        assert re.search(r"Start the cluster before \d{4}-", planned.output)
        assert "must be confirmed" in site.run(playbook="stop_cluster").refusals
        assert "whole cluster" in site.run("--limit=w1", playbook="stop_cluster", extra=CONFIRMED).refusals
        assert not succeeds(site, "start_cluster", "--check").changed_hosts
        assert power.events(site) == [] and "etcd" in processes(site)

    def test_stop_power_off_and_start(self, site: Cluster, tmp_path: Path) -> None:
        succeeds(site, "stop_cluster", **CONFIRMED, etcd_backup_controller_directory=str(tmp_path))
        assert power.events(site) == power.IN_ORDER
        assert list(tmp_path.rglob("*.db.age")) and processes(site) == ""
        assert not succeeds(site, "stop_cluster", **CONFIRMED).changed_hosts
        succeeds(site, "stop_cluster", **CONFIRMED, stop_cluster_power_off=True)
        eventually(lambda: not any(site.sh(node, "echo on", check=False) for node in NODES), 180)
        site.lab("start", "--id", site.lab_id, "--all")
        assert succeeds(site, "start_cluster", "--check").changed_hosts and processes(site) == ""
        succeeds(site, "start_cluster")
        assert not succeeds(site, "start_cluster").changed_hosts

    def test_interrupted_runs(self, site: Cluster) -> None:
        assert site.run_killed_in("Stop the other kubelets", 1, "stop_cluster", CONFIRMED) is None
        assert site.run_killed_in("Stop the stage", 2, "stop_cluster", CONFIRMED) is None
        succeeds(site, "stop_cluster", **CONFIRMED)
        assert power.events(site) == power.IN_ORDER
        assert site.run_killed_in("Start etcd and the kubelets", 1, "start_cluster") is None
        succeeds(site, "start_cluster")

    def test_power_cut_without_a_stop(self, site: Cluster) -> None:
        def power_on() -> None:
            site.lab("start", "--id", site.lab_id, "--all")

        site.lab("stop", "--id", site.lab_id, "--all")
        run = site.run_while("Wait for the machines", power_on, "start_cluster")
        assert run.rc == 0, run.tail()

    def test_expired_certificates_and_a_machine_that_stays_away(self, site: Cluster) -> None:
        succeeds(site, "stop_cluster", **CONFIRMED)
        power.expire(site, NODES)
        site.lab("stop", "--id", site.lab_id, "--all")
        site.lab("start", "--id", site.lab_id, *NODES[1:])
        for_renewals = {"renew_certificates_names": ["apiserver"], "renew_certificates_api_required": True}
        started = succeeds(site, "start_cluster", start_cluster_timeout=120, **for_renewals)
        assert "Not started by this run: cp1" in started.output
        site.lab("start", "--id", site.lab_id, "cp1")
        succeeds(site, "start_cluster")
        succeeds(site, "check_certificates", check_certificates_fail_on="expired")


def test_a_reboot_waits_longer_than_unattended_upgrades_allows(site: Cluster) -> None:
    power.create(site, power.pod("slow", "w2", 40, power.ON_HOST))
    assert "kubelet" in site.sh("w2", "systemd-inhibit --list")
    reboot(lambda command: site.sh("w2", command, check=False))
    assert "slow-stopped" in power.events(site)
    succeeds(site, "start_cluster")
    assert not succeeds(site, "create_cluster", "--check").changed_hosts
