# SPDX-License-Identifier: GPL-3.0-or-later
"""The tasks that install the renewal timer, and that make the API servers verify kubelets."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import STAND_IN, Rehearsal, play, role

pytestmark = FULL_ONLY

GROUPS = {"control_plane": ["cp1", "cp2"], "workers": ["w1"]}
UNITS = ["kubeops-renew-certificates.timer", "kubeops-approve-kubelets.service"]


@pytest.mark.parametrize("variables", [{}, {"check_certificates_metric_directory": "/metrics"}])
def test_the_program_comes_with_its_units(tmp_path: Path, variables: dict[str, str]) -> None:
    roles = ["renew_certificates", "check_certificates"]
    scene = Rehearsal(tmp_path, GROUPS, roles=roles, builtins=STAND_IN)
    done = scene.run_plays([play("control_plane", role("renew_certificates", "timer"))], "--limit=cp1", **variables)
    assert done.returncode == 0, done.stdout + done.stderr
    assert [call.module for call in scene.calls] == ["managed_files"]
    options = scene.calls[-1].asked
    assert [service["name"] for service in options["services"]] == UNITS
    assert options["program"]["content"]
    assert ('"node_addresses"' in options["files"][0]["content"]) == bool(variables)


def test_the_units_stop_before_they_are_removed(tmp_path: Path) -> None:
    answers = {"stat": {"stat": {"exists": True}}}
    scene = Rehearsal(tmp_path, GROUPS, answers=answers, roles=["renew_certificates"], builtins=STAND_IN)
    plays = [play("control_plane", role("renew_certificates", "timer"))]
    done = scene.run_plays(plays, "--limit=cp1", renew_certificates_timer="absent")
    assert done.returncode == 0, done.stdout + done.stderr
    assert [call.asked["name"] for call in scene.calls if call.module == "systemd_service"] == UNITS
    assert {file["state"] for file in scene.calls[-1].asked["files"]} == {"absent"}


def test_each_api_server_gets_the_flag_in_its_turn(tmp_path: Path) -> None:
    node = {"run": "THIS RUN", "kubernetes": {"state": "complete", "api_ready": False}}
    answers = {"node_facts": {"ansible_facts": {"kubeops_node": node}}}
    scene = Rehearsal(tmp_path, GROUPS, answers=answers, roles=["control_plane"])
    verify = {**role("control_plane", "verify_kubelets"), "when": "'control_plane' in group_names"}
    done = scene.run([verify], kubeops_kubelet_serving_certificates=True, kubeops_version="1.36.3")
    assert done.returncode == 0, done.stdout + done.stderr
    changed = [call for call in scene.calls if call.module == "kubeadm_reconfigure"]
    assert [call.host for call in changed] == GROUPS["control_plane"]
    assert all("kubelet-certificate-authority" in call.asked["cluster"]["api_server"]["extra_args"] for call in changed)
