# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of a rescue before it discards data, against a real local etcd."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from tests.ansible_module import REPOSITORY
from tests.e2e.cluster import FULL_ONLY
from tests.embedded_etcd import EtcdCluster

SECONDS = 60


def role(tasks_from: str) -> dict[str, object]:
    """A task that runs a part of the role."""
    return {"ansible.builtin.include_role": {"name": "kubeops.cluster.etcd_rescue", "tasks_from": tasks_from}}


def pause(name: str, folder: Path) -> list[dict[str, object]]:
    """Tasks that say that this is reached, and wait until the test has done its part."""
    reached, over = str(folder / name), str(folder / f"{name}.over")
    return [
        {"ansible.builtin.file": {"path": reached, "state": "touch", "mode": "0600"}},
        {"ansible.builtin.wait_for": {"path": over, "timeout": SECONDS}},
    ]


def started(
    cluster: EtcdCluster, folder: Path, tasks: list[dict[str, object]], **more: object
) -> subprocess.Popen[str]:
    """A playbook with these tasks for the host of the first member, the only one in the inventory."""
    member, keys = cluster.members[0], cluster.authority.options()
    variables = {
        "ansible_connection": "local",
        "ansible_python_interpreter": sys.executable,
        "kubeops_confirm": "kubernetes",
        "etcd_data_dir": str(cluster.folder / member.name),
        "etcd_rescue_directory": str(folder / "controller"),
        "etcd_rescue_snapshot_directory": str(folder / "node"),
        "etcd_name": member.name,
        "etcd_address": "127.0.0.1",
        "etcd_client_port": int(member.url.rpartition(":")[2]),
        "__etcd_restore_bare": [],
        "__etcd_client": keys,
        **more,
    }
    inventory, playbook = folder / "hosts.json", folder / "playbook.json"
    inventory.write_text(json.dumps({"etcd": {"hosts": {"e1": {}}}}))
    playbook.write_text(json.dumps([{"hosts": "etcd", "gather_facts": False, "tasks": tasks}]))
    program = str(Path(sys.executable).with_name("ansible-playbook"))
    environment = {**os.environ, "ANSIBLE_NOCOLOR": "1", "ANSIBLE_INVENTORY_ENABLED": "ansible.builtin.yaml"}
    return subprocess.Popen(
        [program, "-i", str(inventory), "-e", json.dumps(variables), str(playbook)],
        cwd=REPOSITORY, env=environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    )  # fmt: skip


def output_of(process: subprocess.Popen[str]) -> str:
    return " ".join(process.communicate()[0].split())


@FULL_ONLY
def test_nothing_is_given_up_that_others_have_or_that_was_written_meanwhile(
    make_cluster: Callable[..., EtcdCluster], tmp_path: Path
) -> None:
    cluster = make_cluster(3)
    cluster.put(b"/first", b"")
    for lost in cluster.members[1:]:
        lost.kill()

    refused = output_of(started(cluster, tmp_path, [role("survivor.yml")]))
    assert "may have a quorum. Seen: etcd's member list includes m2, m3" in refused, refused

    refusal = {"ansible.builtin.debug": {"msg": "REFUSED {{ ansible_failed_result.msg }}"}}
    tasks = [
        role("survivor.yml"),
        *pause("saved", tmp_path),
        {"block": [role("still_newest.yml")], "rescue": [refusal]},
        *pause("refused", tmp_path),
        {"block": [role("still_newest.yml")], "rescue": [refusal]},
    ]
    process = started(cluster, tmp_path, tasks, etcd_rescue_gone="m2, m3")

    def reached(name: str) -> None:
        deadline = time.monotonic() + 2 * SECONDS
        while not (tmp_path / name).exists():
            assert process.poll() is None and time.monotonic() < deadline, output_of(process)
            time.sleep(0.1)

    reached("saved")
    for lost in cluster.members[1:]:
        lost.start()
    while not cluster.has_leader():
        time.sleep(0.1)
    cluster.put(b"/later", b"")
    time.sleep(1)  # etcd writes to its database ten times a second
    (tmp_path / "saved.over").touch()
    reached("refused")
    cluster.stop()
    (tmp_path / "refused.over").touch()
    output = output_of(process)
    __, running, stopped = output.split("REFUSED etcd regained its quorum while rescue_etcd was running")
    assert "a quorum on e1; data newer than the saved revision 2 on the disks of no host" in running, output
    assert "a quorum on no host; data newer than the saved revision 2 on the disks of e1" in stopped, output
