# SPDX-License-Identifier: GPL-3.0-or-later
"""A control plane node that joins gets the backup timer of the others. Stand-ins replace every module."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import unit
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd_backup
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.runs import this_run

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import STAND_IN, Rehearsal
from tests.role_variables import host
from tools import paths

NODES = ["cp1", "cp2", "cp3"]
COMMAND = "kubeops.cluster.backup_etcd -e etcd_backup_timer=present"
PRESENT = {"etcd_backup_timer": "present", "etcd_backup_recipients": ["age1" + "q" * 58]}


@pytest.mark.parametrize(
    ("states", "given", "peers"),
    [
        (["absent"] * 3, {}, []),
        (["complete"] * 3, {}, []),
        (["complete", "complete", "absent"], {}, ["cp1", "cp2"]),
        (["complete"] * 3, {"kubeops_joining": ["cp3"], "kubeops_leaving": ["cp1"]}, ["cp2"]),
    ],
    ids=["new cluster", "existing node", "create_cluster joins it", "resumed replacement"],
)
def test_only_a_joining_node_has_peers(states: list[str], given: dict[str, Any], peers: list[str]) -> None:
    facts = [
        {"ansible_facts": {"kubeops_node": {"run": this_run(), "kubernetes": {"state": state}}}} for state in states
    ]
    cluster = {"groups": {"control_plane": NODES}, "hostvars": dict(zip(NODES, facts))}
    assert etcd_backup.inherited(host("etcd_backup", inventory_hostname="cp3", **cluster, **given))["peers"] == peers


@pytest.mark.parametrize(
    ("others", "given", "installed", "warned"),
    [
        (True, PRESENT, True, False),
        pytest.param(True, {}, False, True, marks=FULL_ONLY),
        pytest.param(True, {**PRESENT, "etcd_backup_timer_interval": "1"}, False, True, marks=FULL_ONLY),
        pytest.param(False, PRESENT, False, False, marks=FULL_ONLY),
    ],
    ids=["in the inventory", "not in the inventory", "invalid settings", "no node has one"],
)
def test_the_timer_or_the_command(
    tmp_path: Path, others: bool, given: dict[str, Any], installed: bool, warned: bool
) -> None:
    """cp1 is down."""
    plays = yaml.safe_load((paths.ROOT / "playbooks/create_cluster.yml").read_text())
    (backups,) = (one for one in plays if one["name"].startswith("Backups"))
    answers = {"stat": {"stat": {"exists": False}}, "stat cp2": {"stat": {"exists": others}}, "command": {"rc": 0}}
    scene = Rehearsal(
        tmp_path, {"control_plane": NODES}, ["cp1"], answers,
        roles=("etcd_backup",), decisions=("role_plan",), builtins=STAND_IN,
    )  # fmt: skip
    done = scene.run_plays([backups], kubeops_joining=["cp3"], kubeops_node_ip="192.0.2.1", **given)
    assert done.returncode == 0, done.stdout + done.stderr
    written = {(call.host, file["path"]) for call in scene.calls for file in call.asked.get("files", ())}
    expected = (unit.RECIPIENTS, unit.SETTINGS, unit.SERVICE, unit.TIMER) if installed else ()
    assert written == {("cp3", path) for path in expected}, done.stdout
    assert (COMMAND in " ".join(done.stdout.split())) == warned, done.stdout
