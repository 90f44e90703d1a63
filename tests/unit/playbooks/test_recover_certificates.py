# SPDX-License-Identifier: GPL-3.0-or-later
"""What the playbook does where nothing is to be changed."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, playbook

GROUPS = {"etcd": ["e1"], "control_plane": ["cp1"], "workers": ["w1"]}
# By role: the variable that says how early it renews.
BEFORE = {
    "etcd": "etcd_certificate_renew_before",
    "control_plane": "etcd_certificate_renew_before",
    "kubelet_client": "kubelet_client_serving_renew_before",
    "renew_certificates": "renew_certificates_before",
}


@FULL_ONLY
@pytest.mark.parametrize(
    ("options", "before", "verified"),
    [
        ([], "1d", {"cluster_verify", "check_certificates"}),
        (["--check", "--extra-vars=recover_certificates_before=12h"], "12h", set()),
    ],
)
def test_a_recovery_renews_only_what_ends_soon_and_a_check_run_verifies_nothing(
    tmp_path: Path, options: list[str], before: str, verified: set[str]
) -> None:
    """The inventory has the spans of a renewal. What a check run would have repaired is still broken."""
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/all.json").write_text(json.dumps(dict.fromkeys(BEFORE.values(), "30d")))
    scene = Rehearsal(tmp_path, GROUPS, answers={"preflight": {"joining": []}}, watched=list(BEFORE.values()))
    done = scene.run_plays([playbook("recover_certificates")], *options)
    assert done.returncode == 0, done.stdout + done.stderr
    spans = {(call.module, call.asked[BEFORE[call.module]]) for call in scene.calls if call.module in BEFORE}
    assert {(name, span.split(",")[0]) for name, span in spans} == {(name, before) for name in BEFORE}
    assert {call.module for call in scene.calls} & {"cluster_verify", "check_certificates"} == verified
