# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks that change a cluster refuse one that stop_cluster or an unfinished restore has stopped."""

from __future__ import annotations

import re
import subprocess
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.power import machines
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests import migrations
from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal, playbook

STEP = "power/machines.py:refuse_stopped"
JOINED = "etc/kubernetes/kubelet.conf"
HOLD = "etc/systemd/system/kubelet.service.d/90-kubeops-stopped.conf"
ASIDE, MANIFEST = (f"etc/kubernetes/{folder}/kube-apiserver.yaml" for folder in ("kubeops/stopped", "manifests"))
RECORD = "var/lib/kubeops/migration.json"
FILES = {
    "running": [JOINED],
    "held": [JOINED, HOLD],
    "new": [],
    "restoring": [JOINED, ASIDE],
    "replaced": [JOINED, ASIDE, MANIFEST],
    "v1.28.15": [JOINED, MANIFEST],
    "v1.29.0": [JOINED, MANIFEST],
    "migrating": [JOINED, MANIFEST, RECORD],
    "damaged": [JOINED, MANIFEST, RECORD],
}
ERRORS = {"off": "No route to host", "denied": "Permission denied (publickey,password)"}


class Machines:
    """Runs the command on a directory for each host."""

    def __init__(self, directory: Path, states: dict[str, str]) -> None:
        self.directory, self.states, self.asked = directory, states, list[str]()

    def shell(self, host: str, command: str) -> str:
        self.asked.append(host)
        if self.states[host] in ERRORS:
            raise KubeopsError("unreachable", ERRORS[self.states[host]])
        for name in FILES[self.states[host]]:
            (self.directory / host / name).parent.mkdir(parents=True)
            image = f"    image: registry.example.com:5000/kube-apiserver:{self.states[host]}\n"
            (self.directory / host / name).write_text(image)
        if self.states[host] == "migrating":
            (self.directory / host / RECORD).write_text(migrations.record(network=migrations.OTHER_SUBNET))
        inside = re.sub(r" (/etc/|/var/lib/)", rf" {self.directory}/{host}\1", command)
        return subprocess.check_output(["sh", "-c", inside], text=True)


@pytest.mark.parametrize(
    ("states", "asked", "stopped"),
    [
        ("running running running", 1, ""),
        ("held held held", 3, "cp1, cp2, cp3"),
        ("off new held", 3, "cp3"),
        ("held running running", 2, ""),
        ("off running running", 2, ""),
        ("new new new", 3, ""),
        ("denied denied denied", 1, ""),
    ],
)
def test_what_counts_as_stopped(tmp_path: Path, states: str, asked: int, stopped: str) -> None:
    names = ["cp1", "cp2", "cp3"]
    nodes: Any = Machines(tmp_path, dict(zip(names, states.split())))
    host = Host({"groups": {"control_plane": names}, "ansible_play_hosts": names})
    if stopped:
        with pytest.raises(Refusal, match=rf"has stopped {stopped}\. Fix: .*kubeops.cluster.start_cluster"):
            machines.refuse_stopped(nodes, host, {})
    else:
        machines.refuse_stopped(nodes, host, {})
    assert len(nodes.asked) == asked


@pytest.mark.parametrize(
    ("states", "name", "refused"),
    [
        ("restoring restoring", "create_cluster", True),
        ("off restoring", "", True),
        ("restoring restoring", "restore_etcd", False),
        ("restoring restoring", "rescue_etcd", False),
        ("restoring running", "remove_node", False),
        ("replaced replaced", "create_cluster", False),
    ],
)
def test_only_a_restore_continues_a_restore(tmp_path: Path, states: str, name: str, refused: bool) -> None:
    names = ["cp1", "cp2"]
    nodes: Any = Machines(tmp_path, dict(zip(names, states.split())))
    host = Host({"groups": {"control_plane": names}, "ansible_play_hosts": names})
    with pytest.raises(Refusal, match="run the same restore_etcd") if refused else nullcontext():
        machines.refuse_stopped(nodes, host, {"playbook": name})


@pytest.mark.parametrize(
    ("states", "name", "refused"),
    [
        ("v1.28.15", "", True),
        ("off v1.28.15", "upgrade_cluster", True),
        ("v1.28.15", "reset_cluster", True),
        ("v1.28.15", "backup_etcd", False),
        ("v1.28.15", "recover_certificates", False),
        ("v1.29.0", "upgrade_cluster", False),
        ("held", "reset_cluster", False),
    ],
)
def test_a_too_old_cluster_is_only_saved(tmp_path: Path, states: str, name: str, refused: bool) -> None:
    names = ["cp1", "cp2"][: len(states.split())]
    nodes: Any = Machines(tmp_path, dict(zip(names, states.split())))
    host = Host({"groups": {"control_plane": names}, "ansible_play_hosts": names})
    with pytest.raises(Refusal, match=r"needs Kubernetes 1\.29 .* has version 1\.28") if refused else nullcontext():
        machines.refuse_stopped(nodes, host, {"playbook": name})


@pytest.mark.parametrize(
    ("states", "name", "refusal"),
    [
        ("migrating", "create_cluster", "Seen: the pod subnet from .* or to go back .*kubeops.cluster.migrate_cluster"),
        ("off migrating", "", "a migration is unfinished"),
        ("migrating", "replace_control_plane", "a migration is unfinished"),
        ("damaged", "create_cluster", "migration.json cannot be read"),
        ("damaged", "backup_etcd", ""),
        *(("migrating", name, "") for name in ("migrate_cluster", "remove_node", "renew_certificates", "stop_cluster")),
    ],
)
def test_a_migration_keeps_other_changes_out(tmp_path: Path, states: str, name: str, refusal: str) -> None:
    names = ["cp1", "cp2"][: len(states.split())]
    nodes: Any = Machines(tmp_path, dict(zip(names, states.split())))
    host = Host({"groups": {"control_plane": names}, "ansible_play_hosts": names})
    with pytest.raises(Refusal, match=refusal) if refusal else nullcontext():
        assert machines.refuse_stopped(nodes, host, {"playbook": name})["migration"]


@pytest.mark.parametrize(
    ("name", "refused"),
    [
        pytest.param("rotate_ca", True, marks=FULL_ONLY),
        ("create_cluster", True),
        pytest.param("start_cluster", False, marks=FULL_ONLY),
        pytest.param("list_backups", False, marks=FULL_ONLY),
    ],
)
def test_the_refusal_ends_the_run_before_the_lock(tmp_path: Path, name: str, refused: bool) -> None:
    answers: Any = {"nodes/connections.py:keepalive": {"hosts": []}, STEP: {"failed": True}}
    groups = {"bastion": ["a1"], "workers": ["w1"], "control_plane": ["cp1", "cp2"]}  # plays differ in their first host
    stage = Rehearsal(tmp_path, groups, answers=answers, roles=(), decisions=("preflight",))
    done = stage.run_plays([playbook(name)])
    called = [call.module for call in stage.calls]
    assert (done.returncode != 0, called.count(STEP), called[-1] == STEP) == (refused, refused, refused), done.stdout
    assert not refused or "nodes/maintenance.py:lock" not in called
