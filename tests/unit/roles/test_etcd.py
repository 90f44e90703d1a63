# SPDX-License-Identifier: GPL-3.0-or-later
"""The order of steps that keeps the data of etcd. Stand-ins replace every module that would touch a host."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import STAND_IN, Call, Rehearsal, play, playbook, role
from tools import paths

ROLES = ("etcd", "etcd_backup", "etcd_fetch", "etcd_rescue", "etcd_restore")
SETTINGS = {"kubeops_version": "1.36.3", "kubeops_package_source": "bundle", "kubeops_confirm": "kubernetes"}
SNAPSHOT = "/snapshots/one.db"
ANSWERS: dict[str, dict[str, Any]] = {
    "node_facts": {"ansible_facts": {"kubeops_node": {"run": "THIS RUN", "python": {"cryptography": True}}}},
    "cluster_identity": {"text": "the cluster kubernetes"},
    "command": {"rc": 0, "stdout": ""},
    "find": {"files": []},
    "tempfile": {"path": "/private", "uid": 1000},
}
OTHER_ETCD = "command /etc/systemd/system/etcd.service"


def stage(directory: Path, groups: Mapping[str, Sequence[str]], answers: Mapping[str, Mapping[str, Any]]) -> Rehearsal:
    return Rehearsal(directory, groups, answers={**ANSWERS, **answers}, roles=ROLES, decisions=(), builtins=STAND_IN)


def label(call: Call) -> str:
    """The step or module, with its path or state."""
    asked = {**call.asked, **call.asked.get("options", {})}
    detail = asked["argv"][-1] if "argv" in asked else asked.get("paths", asked.get("path", asked.get("state", "")))
    return f"{call.module} {detail}".strip()


def course(scene: Rehearsal, steps: Sequence[str], *hosts: str) -> list[str]:
    """Every call of these steps on these hosts, in order."""
    return [label(call) for call in scene.calls if call.host in hosts and label(call) in steps]


def test_refusals_come_before_certificates_and_members(tmp_path: Path) -> None:
    """Certificates for another address would cost the quorum of all members at once."""
    scene = stage(tmp_path, {"etcd": ["e1"]}, {"etcd/etcd.py:turns": {"turns": [["e1"]], "first": True}})
    done = scene.run_plays([play("etcd", role("etcd"), role("etcd", "renew"))], **SETTINGS)
    assert done.returncode == 0, done.stdout + done.stderr
    refusals = ["etcd/etcd.py:refuse_moves", OTHER_ETCD]
    installation = [
        "etcd/etcd.py:refuse_lost_data",
        "bundle_install",
        "cert_issue",
        "etcd_instance observed",
        "etcd_instance present",
    ]
    renewal = ["cert_issue", "etcd/etcd.py:served_certificates", "etcd/etcd.py:health"]
    steps = [*refusals, *installation, "etcd_verify", *refusals, *renewal]
    assert course(scene, steps, "e1") == steps


@pytest.mark.parametrize(
    ("whole", "turns", "steps"),
    [
        (
            True,
            [["e1"]],
            ["nodes/maintenance.py:lock", "bundle_install", "cert_issue", "etcd_instance present"],
        ),
        pytest.param(False, [], [], marks=FULL_ONLY),
        pytest.param(False, [["e1"]], ["nodes/maintenance.py:lock", "etcd_instance present"], marks=FULL_ONLY),
    ],
)
def test_create_cluster_changes_an_etcd_host_only_with_the_lock(
    tmp_path: Path, whole: bool, turns: list[list[str]], steps: list[str]
) -> None:
    """With an empty plan, a member may still have stopped since the comparison."""
    plays = yaml.safe_load((paths.ROOT / "playbooks/create_cluster.yml").read_text())
    (members,) = (one for one in plays if one.get("roles") == ["kubeops.cluster.etcd"])
    planned = play("etcd", {"set_fact": {"__cluster_plan": {"whole": whole, "due": []}}})
    scene = stage(tmp_path, {"etcd": ["e1"]}, {"etcd/etcd.py:turns": {"turns": turns, "first": ""}})
    done = scene.run_plays([planned, playbook("common/lock", playbook_locks_if_due=True), members], **SETTINGS)
    assert done.returncode == 0, done.stdout + done.stderr
    assert (
        course(
            scene,
            ["nodes/maintenance.py:lock", "bundle_install", "cert_issue", "etcd_instance present"],
            "e1",
        )
        == steps
    )


@FULL_ONLY
def test_a_rescue_saves_before_it_stops_and_looks_again_before_it_restores(tmp_path: Path) -> None:
    """A reinstalled host gets its unit last, because the next run does not set up a host that has one."""
    has = {"member": True, "stacked": False, "unit": True, "first": False, "directory": "/restore", "api": "api"}
    answers: dict[str, dict[str, Any]] = {
        "etcd/etcd_restore.py:roles": {**has, "bare": ["e1"], "bin_dir": "/bin"},
        "etcd/etcd_rescue.py:refuse_unsaved": {"salvageable": ["e1"]},
        "etcd/etcd_rescue.py:choose": {"host": "e1", "snapshot": SNAPSHOT, "line": ""},
        "etcd/etcd_fetch.py:fetch": {"path": SNAPSHOT},
        "etcd/etcd_backup_share.py:share": {"without_age": []},
        "etcd/etcd_backup_take.py:to_controller": {"file": SNAPSHOT},
        "etcd/etcd_restore.py:find_key": {"file": ""},
        "etcd/etcd_restore.py:refuse_snapshot": {"files": [SNAPSHOT]},
        "etcd/unlisted_members.py:question": {
            "endpoint_lists": {"e1": [[]]},
            "ca_file": "",
            "cert_file": "",
            "key_file": "",
        },
        "etcd_data_facts": {"kubernetes_cas": [], "newest_snapshot": None, "postdated_snapshots": [], "data": {}},
        "etcd_snapshot": {"verification": {"sha256": "0" * 64, "revision": 1}},
    }
    scene = stage(tmp_path, {"etcd": ["e1"], "control_plane": ["e1"]}, answers)
    done = scene.run_plays(
        [play("etcd", role("etcd_rescue", "save"), role("etcd_restore"))],
        **SETTINGS,
        __etcd_rescue={"to_back_up": ["e1"]},
    )
    assert done.returncode == 0, done.stdout + done.stderr
    look = "stat /etc/systemd/system/etcd.service"
    set_up = [look, "cert_issue", "control_plane", "managed_files", look]
    save = [
        "etcd/etcd_backup_take.py:take_own",
        "etcd/etcd_rescue.py:refuse_unsaved",
        "systemd_service stopped",
        "etcd/etcd_rescue.py:refuse_elsewhere",
        "etcd_salvage",
        "etcd/etcd_backup_take.py:to_controller",
    ]
    stop = [
        "etcd/etcd_rescue.py:refuse_older",
        "static_pods stopped",
        "systemd_service stopped",
        "etcd/etcd_rescue.py:refuse_older",
    ]
    restore = ["etcd_restore restored", "systemd_service started", "static_pods started", "static_pods verified"]
    steps = [*set_up, *save, look, "etcd/unlisted_members.py:refuse", *set_up[1:], *stop, *restore]
    assert course(scene, steps, "e1") == steps


@pytest.mark.parametrize(("name", "tasks"), [("etcd_rescue", "survivor"), ("etcd_restore", "main")])
@FULL_ONLY
def test_hosts_that_do_not_answer_are_named(tmp_path: Path, name: str, tasks: str) -> None:
    """The plays have any_errors_fatal, and would end with UNREACHABLE and no fix."""
    scene = Rehearsal(tmp_path, {"control_plane": ["cp1", "cp2"]}, ["cp2"], ANSWERS, roles=ROLES, builtins=STAND_IN)
    fatal = {**play("control_plane", role(name, tasks)), "any_errors_fatal": True}
    done = scene.run_plays([fatal], etcd_restore_snapshot=SNAPSHOT, **SETTINGS)
    assert done.returncode != 0
    assert "the run leaves out cp2" in " ".join(done.stdout.split()), done.stdout + done.stderr
