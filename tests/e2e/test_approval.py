# SPDX-License-Identifier: GPL-3.0-or-later
"""A renewal, a restore and an upgrade that a second person has signed, on real Kubernetes."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import unit

from tests.signed_plans import approvers, sign

from .cluster import FULL_ONLY, Cluster, PlaybookRun
from .conftest import bundle_versions, own_lab

pytestmark = FULL_ONLY

SERIAL = "openssl x509 -noout -serial -in /etc/kubernetes/pki/apiserver.crt"


@pytest.fixture(scope="module")
def guarded(make_cluster: Callable[[str, str, str], Cluster], tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """One control plane of the last version but one, whose changes alice may approve for bob."""
    made = make_cluster(own_lab("approval"), bundle_versions()[-2:][0], "cp1:control_plane").created()
    made.extra_vars |= approvers(tmp_path_factory.mktemp("keys"))
    return made


def signed(cluster: Cluster, playbook: str, plan: Path, variables: Mapping[str, object]) -> dict[str, object]:
    """Variables of a run whose plan alice has seen."""
    foreseen = cluster.run("--check", playbook=playbook, extra={**variables, "kubeops_plan_file": str(plan)})
    assert foreseen.rc == 0, foreseen.tail()
    sign(plan, {**cluster.extra_vars, **variables}["kubeops_approvers"])
    return {**variables, "kubeops_approved_plan": str(plan)}


def assert_refused(run: PlaybookRun, why: str) -> None:
    assert run.rc != 0
    assert why in run.refusals, run.tail()


def test_a_renewal(guarded: Cluster, tmp_path: Path) -> None:
    wanted, plan = {"renew_certificates_select": "all"}, tmp_path / "plan.json"
    before = guarded.sh("cp1", SERIAL)
    assert_refused(guarded.run(playbook="renew_certificates", extra=wanted), "approval.missing")
    approved = signed(guarded, "renew_certificates", plan, wanted)
    text = plan.read_text()
    plan.write_text(text.replace("apiserver", "front-proxy-client"))
    assert_refused(guarded.run(playbook="renew_certificates", extra=approved), "approval.signature")
    plan.write_text(text)
    assert guarded.sh("cp1", SERIAL) == before
    run = guarded.run(playbook="renew_certificates", extra=approved)
    assert run.rc == 0, run.tail()
    assert guarded.sh("cp1", SERIAL) != before


def test_a_restore(guarded: Cluster, tmp_path: Path) -> None:
    kept = {"etcd_backup_controller_directory": str(tmp_path / "kept")}
    taken = guarded.run(playbook="backup_etcd", extra=kept)
    assert taken.rc == 0, taken.tail()
    (snapshot,) = (tmp_path / "kept").glob("*.db.age")
    guarded.kubectl("cp1", "create configmap since-then")
    wanted = {"kubeops_confirm": "kubernetes", "etcd_restore_snapshot": str(snapshot)}
    approved = signed(guarded, "restore_etcd", tmp_path / "plan.json", wanted)
    run = guarded.run(playbook="restore_etcd", extra=approved)
    assert run.rc == 0, run.tail()
    assert "since-then" not in guarded.kubectl("cp1", "get configmaps")


def test_an_upgrade(guarded: Cluster, version: str, tmp_path: Path) -> None:
    if guarded.version == version:
        pytest.skip("the bundle has one version of Kubernetes only")
    wanted = {"kubeops_version": version}
    approved = signed(guarded, "upgrade_cluster", tmp_path / "plan.json", wanted)
    other = {**approved, "kubeops_kubelet_config": {"maxPods": 90}}
    assert_refused(guarded.run(playbook="upgrade_cluster", extra=other), "approval.changed")
    guarded.assert_healthy(["cp1"])
    run = guarded.run(playbook="upgrade_cluster", extra=approved)
    assert run.rc == 0, run.tail()
    guarded.version = version
    guarded.assert_healthy(["cp1"])


def test_a_change_of_the_backup_timer(guarded: Cluster, tmp_path: Path) -> None:
    """backup_etcd needs no signature, so it refuses the change, and names the run that makes it."""
    enabled = "systemctl is-enabled kubeops-etcd-backup.timer"
    fewer = {"etcd_backup_timer": "present", "etcd_backup_retention": {"hourly": {"count": 1}}}
    for wanted in (fewer, {"etcd_backup_timer": "absent"}):
        before = guarded.sh("cp1", f"cat {unit.SETTINGS}; {enabled}")
        refused = guarded.run(playbook="backup_etcd", extra=wanted)
        assert_refused(refused, "run create_cluster with these variables and a signed plan")
        assert guarded.sh("cp1", f"cat {unit.SETTINGS}; {enabled}") == before
        plan = tmp_path / f"{wanted['etcd_backup_timer']}.json"
        run = guarded.run(extra=signed(guarded, "create_cluster", plan, wanted))
        assert run.rc == 0, run.tail()
        assert guarded.sh("cp1", f"cat {unit.SETTINGS}; {enabled}", check=False) != before
        again = guarded.run(playbook="backup_etcd", extra=wanted)
        assert again.rc == 0, again.tail()
