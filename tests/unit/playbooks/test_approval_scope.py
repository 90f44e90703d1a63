# SPDX-License-Identifier: GPL-3.0-or-later
"""Which playbooks need a signed plan. submit_plan and the signatures are real; modules are stand-ins."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import DECISIONS, Rehearsal, playbook
from tests.signed_plans import approvers, sign

GROUPS = {"control_plane": ["cp1", "cp2"], "workers": ["w1"]}
# A stand-in fails with this message if it runs outside check mode.
CHANGES = {"for_real": {"failed": True, "msg": "CHANGED THE CLUSTER"}}
STEPS = {"plan": [{"action": "create", "target": "something", "reason": "it is missing"}], **CHANGES}
ANSWERS = {
    "preflight": {"joining": []},
    "user_kubeconfig": STEPS,
    "kube_apply": {"plan": STEPS["plan"]},
    "nodes_ready": CHANGES,
    "cert_external": {**STEPS, "written": [], "named": {}},
    "etcd_rescue": CHANGES,
    "kubelet_client": CHANGES,
}
ALL = {"kubeops_approval_scope": "all"}
# The request, and what the approver must be able to read.
REQUESTS = {
    "rescue_etcd": ({"node": "cp2", **ALL}, "member on cp2"),
    "rescue_etcd with a loss": ({"node": "cp2", "etcd_rescue_ignore": "cp1"}, ", and discard the data of"),
    "recover_certificates": ({"recover_certificates_before": "2d", **ALL}, "within 2d"),
    "external_ca": (ALL, "create something"),
    "install_addons": ({"kubeops_extra_addons": ["dns-autoscaler"]}, "create something"),
    "issue_kubeconfig": ({"issue_kubeconfig_user": "jane", "issue_kubeconfig_groups": ["admins"]}, "admins"),
}


def run(directory: Path, name: str, variables: dict[str, Any]) -> str:
    directory.mkdir()
    roles, real = ("addons", "external_ca", "issue_kubeconfig"), (*DECISIONS, "submit_plan")
    done = Rehearsal(directory, GROUPS, answers=ANSWERS, roles=roles, decisions=real).run_plays(
        [playbook(name.split(maxsplit=1)[0])], **variables
    )
    return done.stdout + done.stderr


@FULL_ONLY
@pytest.mark.parametrize("name", REQUESTS)
def test_nothing_changes_until_the_plan_is_signed(tmp_path: Path, name: str) -> None:
    (request, words), plan = REQUESTS[name], tmp_path / "plan.json"
    variables = {**request, **approvers(tmp_path)}
    said = run(tmp_path / "unsigned", name, {**variables, "kubeops_plan_file": str(plan)})
    assert "approval.missing" in said and "CHANGED THE" not in said, said[-2000:]
    assert words in plan.read_text()
    sign(plan, variables["kubeops_approvers"])
    said = run(tmp_path / "signed", name, {**variables, "kubeops_approved_plan": str(plan)})
    assert "CHANGED THE" in said, said[-2000:]


@FULL_ONLY
def test_approvers_alone_leave_a_rescue_free_and_the_scope_alone_is_refused(tmp_path: Path) -> None:
    assert "CHANGED THE" in run(tmp_path / "standard", "rescue_etcd", approvers(tmp_path))
    assert "approval.scope" in run(tmp_path / "nobody", "rescue_etcd", {"kubeops_approval_scope": "all"})
