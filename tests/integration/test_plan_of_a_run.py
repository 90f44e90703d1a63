# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans of playbooks, their files and their approval: a worker differs from the inventory, a certificate is due.

The hosts are not there: the connection of the benchmarks answers for them.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.e2e.cluster import FULL_ONLY

REPOSITORY = Path(__file__).resolve().parents[2]
ANSWERING = REPOSITORY / "tests" / "benchmarks" / "recorded" / "connection"
STEP = {"action": "write", "target": "/etc/a", "reason": "it differs"}
DIFFERENT = {"node_compare": {"changed": False, "parts": {"kernel": {"changed": True, "plan": [STEP]}}}}
ACTS = "TASK [kubeops.cluster.node_prep : Configure swap, kernel modules and sysctls]"


@pytest.fixture
def inventory(tmp_path: Path) -> Path:
    common = {
        "ansible_connection": "answering",
        "ansible_python_interpreter": "/usr/bin/python3",
        "kubeops_version": "1.36.3",
        "kubeops_endpoint": "10.9.0.1:8443",
        "kubeops_vip": "10.9.0.1",
        "kubeops_cni": "none",
        "kubeops_cluster_name": "production",
    }
    worker = {"ansible_host": "10.9.0.4", "answers": DIFFERENT}
    hosts = {"control_plane": {"cp1": {"ansible_host": "10.8.0.3"}}, "workers": {"w2": worker}}
    children = {group: {"hosts": members} for group, members in hosts.items()}
    tmp_path.joinpath("ansible.cfg").touch()
    path = tmp_path / "hosts.json"
    path.write_text(json.dumps({"all": {"vars": common, "children": children}}))
    return path


def create(
    inventory: Path, *arguments: str, playbook: str = "create_cluster", private: bool = False, **variables: object
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [
            Path(sys.executable).with_name("ansible-playbook"),
            *("-i", inventory, "-e", json.dumps(variables), *arguments, f"kubeops.cluster.{playbook}"),
        ],
        env={
            **os.environ,
            "ANSIBLE_CONFIG": str(inventory.with_name("ansible.cfg")),
            "ANSIBLE_CONNECTION_PLUGINS": str(ANSWERING),
            "ANSIBLE_PIPELINING": "1",
            **({"ANSIBLE_PRIVATE_ROLE_VARS": "true"} if private else {}),
        },
        cwd=inventory.parent, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL,
    )  # fmt: skip


@FULL_ONLY
def test_drift_is_reported_and_a_signed_plan_is_carried_out(inventory: Path) -> None:
    directory = inventory.parent
    plan, metrics, report = directory / "plan.json", directory / "drift.prom", directory / "report.html"
    drift = {"kubeops_fail_on_drift": True, "kubeops_drift_metrics": str(metrics), "kubeops_report": str(report)}
    seen = create(inventory, "--check", kubeops_plan_file=str(plan), **drift)
    assert seen.returncode == 2, seen.stdout + seen.stderr
    __, recap, end = seen.stdout.partition("PLAY RECAP")
    assert recap
    assert re.search(r"^node_prep +w2 +write /etc/a +it differs +about 2 s$", end, re.MULTILINE), seen.stdout
    assert json.loads(plan.read_text())["changes"][0]["host"] == "w2"
    assert plan.stat().st_mode & 0o777 == 0o600
    assert 'host="w2"} 1' in metrics.read_text()
    assert "1 difference from the inventory: w2" in report.read_text()

    for name in ("alice", "bob"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", directory / name], check=True)
    approvers = directory / "approvers"
    approvers.write_text("".join(f"{name} {(directory / f'{name}.pub').read_text()}" for name in ("alice", "bob")))
    subprocess.run(
        ["ssh-keygen", "-q", "-Y", "sign", "-n", "kubeops-plan", "-f", directory / "alice", plan], check=True
    )
    signed = {"kubeops_approvers": str(approvers), "kubeops_approved_plan": str(plan)}

    own = create(inventory, **signed, kubeops_run_by="alice")
    assert own.returncode == 2
    assert "the plan was signed by the person who runs it" in own.stdout + own.stderr
    assert ACTS not in own.stdout

    done = create(inventory, **signed, kubeops_run_by="bob")
    assert ACTS in done.stdout, done.stdout + done.stderr


@FULL_ONLY
def test_a_renewal_tells_of_the_client_certificate_for_an_external_etcd(inventory: Path) -> None:
    """Nobody could approve it otherwise."""
    issue = {"action": "issue", "target": "/client.crt", "reason": "ends in 12 days"}
    answers = {"cert_sign": {"ca_certificate": "PEM"}, "cert_issue": {"changed": True, "plan": [issue]}}
    hosts = json.loads(inventory.read_text())
    groups = hosts["all"]["children"]
    groups["control_plane"]["hosts"]["cp1"]["answers"] = answers
    groups["etcd"] = {"hosts": {"e9": {"ansible_host": "10.9.0.11", "answers": {"cert_sign": answers["cert_sign"]}}}}
    inventory.write_text(json.dumps(hosts))
    seen = create(inventory, "--check", playbook="renew_certificates")
    plan = seen.stdout.partition("PLAY RECAP")[2]
    assert re.search(r"^control_plane +cp1 +issue /client.crt +ends in 12 days", plan, re.MULTILINE), seen.stdout


@FULL_ONLY
def test_variables_of_roles_may_be_private(inventory: Path) -> None:
    """As private_role_vars in ansible.cfg makes them."""
    done = create(inventory, private=True)
    assert done.returncode == 0, done.stdout + done.stderr
    assert ACTS in done.stdout


@FULL_ONLY
def test_a_renewal_refreshes_metric_and_report(inventory: Path) -> None:
    """Or alerts on the old certificates go on until the next check."""
    answers = {"cert_renew": {"changed": False, "plan": [], "named": {}}, "cert_check": {"certificates": []}}
    hosts = json.loads(inventory.read_text())
    hosts["all"]["vars"]["answers"] = answers
    del hosts["all"]["children"]["workers"]
    inventory.write_text(json.dumps(hosts))
    report = inventory.with_name("report.html")
    wanted = {"check_certificates_metric_directory": "/var/lib/metrics", "kubeops_report": str(report)}
    done = create(inventory, playbook="renew_certificates", **wanted)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "TASK [kubeops.cluster.check_certificates : Write the certificate metrics]" in done.stdout
    assert "No certificate was found" in report.read_text()
