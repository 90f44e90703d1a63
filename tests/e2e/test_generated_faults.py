# SPDX-License-Identifier: GPL-3.0-or-later
"""diagnose_cluster finds and ends faults that are drawn at random. KUBEOPS_E2E_SEED repeats a run."""

from __future__ import annotations

import json
import os
import random
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from . import repairs
from .cluster import FIVE_NODES, FULL_ONLY, Cluster
from .conftest import own_lab
from .fault_generator.access import Access
from .fault_generator.generated import drawn
from .fault_generator.runner import Runner, score
from .fault_generator.user import Trial
from .faults import KUBECTL
from .outages import AGNHOST, create

pytestmark = FULL_ONLY


@pytest.fixture(scope="module")
def new_cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Iterator[Cluster]:
    cluster = make_cluster(own_lab("faults"), version, FIVE_NODES).created()
    yield cluster
    cluster.remove()


@pytest.fixture
def runner(new_cluster: Cluster, tmp_path: Path) -> Runner:
    variables = tmp_path / "variables.json"
    variables.write_text(json.dumps(new_cluster.variables()))
    return Runner(Access(new_cluster, tmp_path), ["-e", f"@{variables}"])


def test_generated_faults_are_found_and_ended(runner: Runner) -> None:
    seed = int(os.environ.get("KUBEOPS_E2E_SEED") or random.randrange(10**9))
    print(f"KUBEOPS_E2E_SEED={seed}")
    results = runner.run(drawn(runner.generated.values(), seed), effects=40)
    total = score(results)
    assert total["effect"] == 40, total
    assert total["right_cause"] >= 38, total
    assert total["ended"] >= 36, total
    assert total["nothing_wrong"] == 0, total
    assert not [result for result in results if result.error]


@pytest.mark.parametrize("group", ["listed", "reported"])
def test_named_outages_are_found_and_ended(runner: Runner, group: str) -> None:
    results = runner.run(getattr(runner, group))
    assert not [result.fault for result in results if not (result.right_cause and result.ended)]


def diagnosis(cluster: Cluster) -> str:
    run = cluster.run(playbook="diagnose_cluster")
    assert run.rc == 0 and not run.changed_hosts, run.tail()
    return run.output


def test_no_finding_under_load(new_cluster: Cluster) -> None:
    new_cluster.kubectl("cp1", f"create deployment load --image={AGNHOST} --replicas=12 -- /agnhost pause")
    churn = (
        f"while {KUBECTL} rollout restart deployment/load; do {KUBECTL} get all -A -o json >/dev/null; sleep 3; done"
    )
    new_cluster.sh("cp1", f"systemd-run --collect --unit load sh -c 'sha256sum /dev/zero & {churn}'")
    try:
        output = diagnosis(new_cluster)
    finally:
        new_cluster.sh("cp1", f"systemctl stop load; {KUBECTL} delete deployment load")
    assert "Nothing wrong was found" in output, output[-3000:]


def test_no_finding_right_after_a_power_cut(new_cluster: Cluster) -> None:
    for switch in ("stop", "start"):
        new_cluster.lab(switch, "--id", new_cluster.lab_id, "--all")
    output = diagnosis(new_cluster)
    assert "Nothing wrong was found" in output, output[-3000:]


def test_a_leftover_maintenance_policy(new_cluster: Cluster, tmp_path: Path) -> None:
    rule = {"apiGroups": ["discovery.k8s.io"], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["*"]}
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "true"}]}
    head = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicy"}
    create(new_cluster, {**head, "metadata": {"name": "kubeops-maintenance"}, "spec": spec})
    checked = new_cluster.run(playbook="check_cluster")
    (command,) = repairs.printed(diagnosis(new_cluster), "Run")
    repairs.pasted(new_cluster, command, tmp_path / "command.log")
    assert "kubeops-maintenance" in checked.output, checked.tail()
    assert not new_cluster.kubectl("cp1", "get validatingadmissionpolicies -o name").strip()


def test_a_repair_without_rights_is_predicted_and_runs_once(new_cluster: Cluster, runner: Runner) -> None:
    damages = [runner.faults[name].damage for name in ("other-service-account-key", "deleted-admin-binding")]
    for damage in damages:
        damage.cause(runner.access)
    keys = "sha256sum /etc/kubernetes/pki/sa.key"
    foreign, shared = new_cluster.sh("cp2", keys), new_cluster.sh("cp1", keys)
    check = new_cluster.run("--check", playbook="repair_cluster")
    assert check.rc == 0 and "sa.key" in check.output and "kubeadm:cluster-admins" in check.output, check.tail()
    assert new_cluster.sh("cp2", keys) == foreign
    run = new_cluster.run(playbook="repair_cluster")
    assert run.rc == 0 and new_cluster.sh("cp2", keys) == shared, run.tail()
    assert "show what is still wrong" in run.output and "show what is still wrong" not in check.output
    assert Trial(runner.access, runner.units, "").passes(60)
    again = new_cluster.run(playbook="repair_cluster")
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()
    for damage in damages:
        damage.undo(runner.access, repaired=True)
