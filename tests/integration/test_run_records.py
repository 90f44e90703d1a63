# SPDX-License-Identifier: GPL-3.0-or-later
"""Records of runs, with ansible-playbook, the lock's heartbeat and a real API server.

The control plane node is this machine, in a mount namespace with its own /etc/kubernetes, /run and /var/lib.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import lock_record, run_record
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.run_record import RunRecord
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY, Session

from tests import api_server
from tests.ansible_module import REPOSITORY
from tests.benchmarks.large import control_plane_files
from tests.e2e.cluster import FULL_ONLY

pytestmark = [FULL_ONLY, pytest.mark.skipif(os.geteuid() != 0, reason="a private /etc/kubernetes needs root")]

CONFIG_MAP = object_path("configmaps", run_record.NAME, run_record.NAMESPACE)
MOUNTS = """\
mount -t overlay overlay -o lowerdir=etc:/etc /etc
mount --bind run /run
mount --bind var/lib /var/lib
exec "$@"
"""
Task = dict[str, Any]
CHANGE = {"stage": "remove_node", "host": "w1", "change": "delete the Node", "reason": "requested", "seconds": 1}
PLAN = {"kubeops.cluster.submit_plan": {"playbook": "remove_node", "changes": [CHANGE]}}
NO_PLAN = {"kubeops.cluster.submit_plan": {"playbook": "remove_node", "changes": []}}
ON_WORKER = {"when": "inventory_hostname == 'w1'"}
CHANGED = {"ansible.builtin.command": "true", **ON_WORKER}
PROGRESS = {
    "kubeops.cluster.node_step": {"function": "nodes/maintenance.py:lock", "options": {"progress": "node 12 of 200"}},
    "run_once": True,
}


@dataclass(frozen=True)
class Node:
    root: Path
    api: ApiClient

    def start(self, *tasks: Task, options: tuple[str, ...] = ()) -> subprocess.Popen[str]:
        lock, unlock = ({"import_playbook": f"{REPOSITORY}/playbooks/common/{name}.yml"} for name in ("lock", "unlock"))
        shared = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "ansible_become": False}
        groups = {"control_plane": {"hosts": {"cp1": {}}}, "workers": {"hosts": {"w1": {}}}}
        (self.root / "hosts.json").write_text(json.dumps({"all": {"children": groups, "vars": shared}}))
        plays = [lock, {"hosts": "all", "gather_facts": False, "tasks": tasks}, unlock]
        (self.root / "change.yml").write_text(json.dumps(plays))
        program = str(Path(sys.executable).with_name("ansible-playbook"))
        argv = [program, "-i", "hosts.json", "change.yml", "-e", "kubeops_run_by=alice", *options]
        environment = {**os.environ, "ANSIBLE_CALLBACK_PLUGINS": f"{REPOSITORY}/playbooks/callback_plugins"}
        environment["ANSIBLE_LOCAL_TEMP"] = str(self.root / "tmp")  # a killed run leaves its directory
        return subprocess.Popen(
            ["unshare", "--mount", "sh", "-ec", MOUNTS, "sh", *argv], cwd=self.root, env=environment, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )  # fmt: skip

    def run(self, *tasks: Task, code: int = 0, options: tuple[str, ...] = ()) -> str:
        process = self.start(*tasks, options=options)
        output = process.communicate(timeout=300)[0]
        assert process.returncode == code, output
        return " ".join(output.split())

    def path(self, path: str) -> Path:
        return Path(f"{self.root}{path}")

    def files(self) -> list[RunRecord | None]:
        return [run_record.parse(path.read_text()) for path in sorted(self.path(run_record.DIRECTORY).glob("*.json"))]

    def published(self) -> list[RunRecord | None]:
        return [run_record.parse(text) for text in run_record.in_cluster(self.api)]

    def results(self) -> list[str]:
        return [record.result for record in self.files() if record]


@pytest.fixture(scope="module")
def session(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Session]:
    with api_server.running(tmp_path_factory.mktemp("api")) as running:
        yield running


@pytest.fixture
def node(tmp_path: Path, session: Session) -> Node:
    control_plane_files(tmp_path, session)
    for path in ("/run", paths.KUBELET_PKI):
        Path(f"{tmp_path}{path}").mkdir(parents=True)
    api = ApiClient(session.url, str(session.directory / CA), str(session.directory / IDENTITY))
    api.delete(CONFIG_MAP)
    return Node(tmp_path, api)


def test_only_a_changing_run_is_recorded_and_a_restore_loses_nothing(node: Node) -> None:
    assert "changed=1" not in node.run(NO_PLAN)
    node.run(PLAN, options=("--check",))
    assert not node.path(paths.STATE).exists() and node.api.get(CONFIG_MAP) is None

    node.run(PLAN)
    (record,) = node.published()
    assert record and record.ended and record.version[0].isdigit() and record.user.startswith("alice (as ")
    assert (record.playbook, record.result, record.nodes) == ("change", "succeeded", ("w1",))
    assert record.changes == ("delete the Node",) and node.files() == [record]

    node.api.delete(CONFIG_MAP)  # as in an older snapshot
    node.run(CHANGED, {"ansible.builtin.fail": {}, **ON_WORKER}, code=2)
    first, second = node.published()
    assert first == record
    assert second and (second.result, second.progress, second.nodes) == ("failed", "failed on w1", ("w1",))


def test_a_colleague_sees_the_progress_and_a_killed_run_is_recorded(node: Node) -> None:
    wait = {"ansible.builtin.wait_for": {"path": str(node.root / "go"), "timeout": 200}, "run_once": True}
    with node.start(PLAN, PROGRESS, wait) as process:
        try:
            assert clock.until(lambda: any(record and record.progress for record in node.files()), 120, 0.1)
            assert node.results() == ["running"]
            refusal = node.run(PLAN, code=2)
        finally:
            process.kill()
            (node.root / "go").touch()
    assert "run by alice (as " in refusal and "Z: node 12 of 200" in refusal
    assert clock.until(lambda: node.results() == ["failed"], 30, 0.1), "and the refused run has no record"
    assert node.path(lock_record.PATH).read_text() == "interrupted"
    (killed,) = node.files()
    assert killed and killed.progress == "node 12 of 200"


def test_a_run_that_fails_on_all_hosts_is_recorded(node: Node) -> None:
    node.run(PLAN, {"ansible.builtin.fail": {}}, code=2)
    assert clock.until(lambda: node.results() == ["failed"], 30, 0.1)


def test_either_place_is_enough_and_none_is_needed(node: Node) -> None:
    node.path(paths.STATE).touch()
    node.run(PLAN)
    assert len(node.published()) == 1

    node.path(paths.ADMIN_CONF).unlink()
    node.run(PLAN)

    node.path(paths.STATE).unlink()
    node.run(PLAN)
    assert node.results() == ["succeeded"] and len(node.published()) == 1


def test_a_reset_machine_keeps_nothing(node: Node) -> None:
    reset = {"ansible.builtin.command": f"rm -rf {paths.KUBELET_PKI} {paths.STATE}", "run_once": True}
    shutil.rmtree(node.path(paths.MANIFESTS))
    node.run(PLAN, {"ansible.builtin.wait_for": {"path": run_record.DIRECTORY}}, reset)
    assert not node.path(paths.STATE).exists()


def test_the_largest_records_fit_and_the_oldest_are_removed(node: Node) -> None:
    text = "\N{GRINNING FACE}" * run_record.LONGEST_TEXT
    large = RunRecord("", "x" * 120, text, nodes=("n" * 253,) * run_record.MOST_NODES, changes=("x" * 120,) * 5)
    records = [replace(large, started=f"2027-01-01T10:00:{second:02}.5+00:00") for second in range(60)]
    for part in (records[:30], records[30:]):
        assert run_record.publish(node.api, [record.as_json() for record in part], records[-1].started)
    assert node.published() == [*(replace(record, result="interrupted") for record in records[10:-1]), records[-1]]
    node.api.patch(CONFIG_MAP, {"data": {"note": "by hand"}}, MERGE_PATCH)
    assert run_record.publish(node.api, [], records[-1].started)
    assert not run_record.publish(node.api, [records[0].as_json()], records[-1].started)
