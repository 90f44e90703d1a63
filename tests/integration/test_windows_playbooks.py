# SPDX-License-Identifier: GPL-3.0-or-later
"""Every playbook does with a simulated Windows worker what it declares."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.ca_rotation import model as rotation
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.playbooks import (
    BY_NAME,
    HANDLES,
    REFUSES,
    UNAFFECTED,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._windows import state

from tests.e2e.cluster import FULL_ONLY
from tests.unit.plugins.plugin_utils._rules.upgrade.test_gates import healthy_cluster, healthy_node
from tests.windows import server
from tests.windows.runs import ANSWERING, ANSWERS, Run, create
from tests.windows.services import IMAGE_BUILDER
from tools import paths

PLAYBOOKS = paths.ROOT / "playbooks"
NAMES = sorted(file.stem for file in PLAYBOOKS.glob("*.yml"))
LIVE = json.loads((ANSWERING.parent / "answers.json").read_text())["live_settings"]["live"]
UNREGISTERED = {
    "live_settings": {"live": {**LIVE, "windows_nodes": {}}},
    "registered_nodes": {"nodes": {"cp1": "10.8.0.3"}, "unfinished": []},
}
NODES = [{"name": "cp1", "ready": True, "roles": ["control-plane"]}, {"name": "win1", "ready": True, "roles": []}]
CLUSTER = {"ansible_facts": {"kubeops_cluster": {"nodes": NODES, "endpoint": "10.9.0.1:8443", "etcd_members": []}}}
DUE = {"authorities": [{"name": rotation.ROTATABLE[0], "due": True, "incoming": "", "reached": rotation.NOTHING}]}
NAMED = {"node": "win1"}
RESTARTED, RESET = r'"name": "kubelet",[^{}]*"state": "restarted"', '"command": "reset"'


def upgraded_but_for_windows() -> dict[str, Any]:
    answers = {
        "upgrade_cluster_facts": {"cluster": healthy_cluster()},
        "upgrade_node_facts": {"ansible_facts": {"kubeops_upgrade": healthy_node("cp1")}},
        "package_versions": {"versions": ["1.36.4"]},
    }
    found: dict[str, Any] = json.loads(json.dumps(answers).replace("1.35.6", "1.36.4").replace('"w1"', '"win1"'))
    found["upgrade_cluster_facts"]["cluster"]["nodes"][-1]["version"] = "v1.36.3"
    return found


@dataclass(frozen=True)
class Case:
    """handled: a pattern in the output or in the server's log. refusal: a text in the output. answers: see Run."""

    handled: str = ""
    refusal: str = ""
    variables: Mapping[str, Any] = field(default_factory=dict)
    answers: Mapping[str, Any] = field(default_factory=dict)
    options: tuple[str, ...] = ()


UPGRADE = ("drained but not upgraded", {"kubeops_version": "1.36.4"}, upgraded_but_for_windows())
CASES = {
    "add_nodes": Case(RESTARTED, answers=UNREGISTERED),
    "approve_kubelet_certificates": Case(
        "approved its request",
        options=("--limit", "win1"),
        answers={"kubelet_csr_approve": {"msg": "approved its request"}},
        variables={"kubeops_kubelet_serving_certificates": True},
    ),
    "change_address": Case(refusal="no host called win1", variables=NAMED),
    "check_certificates": Case("win1 +kubelet-client"),
    "create_cluster": Case(RESTARTED, answers=UNREGISTERED),
    "drill_node_failure": Case(refusal="no host called win1", variables={**NAMED, "kubeops_environment": "test"}),
    "migrate_cluster": Case(refusal="cannot update Windows workers"),
    "move_endpoint": Case(refusal="cannot update Windows workers"),
    "plan_upgrade": Case("Nodes drained: 1", *UPGRADE),
    "rebuild_cluster": Case(RESTARTED, variables={"kubeops_snapshot": "newest"}, answers=UNREGISTERED),
    "remove_node": Case(RESET, variables=NAMED, answers={"cluster_facts": CLUSTER}),
    "reset_cluster": Case(RESET, variables={"reset_cluster_snapshot": False}),
    "reset_node": Case(
        RESET, variables=NAMED, answers={"cluster_identity": {**ANSWERS["cluster_identity"], "nodes": ["cp1"]}}
    ),
    "rotate_ca": Case(refusal="cannot update Windows workers", answers={"ca_rotation": DUE}),
    "take_over_cluster": Case(refusal="it has Windows workers"),
    "upgrade_cluster": Case('"command": "upgrade_node"', *UPGRADE),
    "verify_windows": Case("ok +services", "no managed Windows workers", answers={"windows_verify": {"checks": []}}),
}


@pytest.fixture(scope="module")
def joined(tmp_path_factory: pytest.TempPathFactory) -> Path:
    windows = server.Server(tmp_path_factory.mktemp("joined") / "win1.json")
    run = create(windows)
    assert run.code == 0, run.text
    return windows.file


@pytest.fixture
def node(joined: Path, tmp_path: Path) -> server.Server:
    return server.Server(Path(shutil.copy(joined, tmp_path)))


def outline(file: Path, inherited: Mapping[str, Any], real: str = "") -> Iterator[dict[str, Any]]:
    """The plays with their real hosts. In place of their work, they contact each host. real: an import to keep."""
    for play in yaml.safe_load(file.read_text()):
        variables = {**play.get("vars", {}), **inherited}
        if imported := play.get("ansible.builtin.import_playbook"):
            if imported == real:
                yield {"import_playbook": str(file.parent / imported), "vars": variables}
            elif not imported.startswith("common/"):
                yield from outline(file.parent / imported, variables)
        elif play.get("connection") != "local" and ("roles" in play or not all(map(runs_once, play["tasks"]))):
            tasks = [{"kubeops.cluster.node_facts": {}, "when": "'windows_workers' in group_names"}]
            yield {"hosts": play["hosts"], "gather_facts": False, "vars": variables, "tasks": tasks}


def runs_once(task: Mapping[str, Any]) -> bool:
    common = str(task.get("ansible.builtin.import_tasks")).startswith("common/")
    return bool(task.get("run_once") or "ansible.builtin.add_host" in task or common)


def outlined(windows: server.Server, name: str, real: str = "") -> str:
    file = windows.file.with_name("outline.json")
    file.write_text(
        json.dumps([*outline(PLAYBOOKS / f"{name}.yml", {}, real), {"hosts": "control_plane", "gather_facts": False}])
    )
    return str(file)


def run_case(windows: server.Server, name: str, *options: str) -> Run:
    """A restore needs a real etcd, so a rebuild begins after it."""
    playbook = outlined(windows, name, "create_cluster.yml") if name == "rebuild_cluster" else f"kubeops.cluster.{name}"
    variables = {"kubeops_confirm": "production", **CASES[name].variables}
    return Run(windows, playbook, "-e", json.dumps(variables), *CASES[name].options, *options, **CASES[name].answers)


def test_every_playbook_that_concerns_windows_workers_has_a_case() -> None:
    effects = {name: {BY_NAME[name].windows, BY_NAME[name].unmanaged_windows} for name in NAMES}
    assert set(CASES) == {name for name in NAMES if effects[name] != {UNAFFECTED}}


@FULL_ONLY
@pytest.mark.parametrize("name", [name for name in NAMES if name not in CASES])
def test_other_playbooks_have_no_play_for_windows_workers(name: str, tmp_path: Path) -> None:
    windows = server.Server(tmp_path / "win1.json")
    run = Run(windows, outlined(windows, name))
    assert run.code == 0, run.text
    assert not windows.received


@FULL_ONLY
def test_a_play_for_windows_workers_would_be_noticed(tmp_path: Path) -> None:
    windows = server.Server(tmp_path / "win1.json")
    Run(windows, outlined(windows, "check_certificates"))
    assert windows.received


@FULL_ONLY
@pytest.mark.parametrize("managed", [True, False], ids=["ours", "image-builder"])
@pytest.mark.parametrize("name", CASES)
def test_declared_effect(name: str, managed: bool, node: server.Server) -> None:
    case, effect = CASES[name], BY_NAME[name].windows if managed else BY_NAME[name].unmanaged_windows
    with node.opened() as before:
        if not managed:
            before.services["kubelet"].path = IMAGE_BUILDER
            for path in state.OWN_FILES:
                del before.files[path.lower()]
    run = run_case(node, name)
    if effect == HANDLES:
        assert run.code == 0, run.text
        assert case.handled and re.search(case.handled, run.text + json.dumps(node.received, sort_keys=True)), run.text
        return
    with node.opened() as after:
        assert after == before
    if effect == REFUSES or case.refusal:
        assert_refused(run, case.refusal)
    else:
        assert run.code == 0, run.text


def assert_refused(run: Run, text: str) -> None:
    assert run.code != 0 and text and text in run.text, run.text
    assert not re.search(r"changed=[1-9]|TASK \[.*Report the plan", run.text), run.text


@FULL_ONLY
@pytest.mark.parametrize("name", ["move_endpoint", "rotate_ca", "take_over_cluster", "add_nodes", "reset_node"])
def test_a_host_without_connection_variables_is_refused(name: str, tmp_path: Path) -> None:
    options = () if CASES[name].refusal else ("-e", "node=win1")
    run = run_case(Unconnected(tmp_path / "win1.json"), name, *options)
    assert_refused(run, CASES[name].refusal or "without connection variables. Fix")


class Unconnected(server.Server):
    @property
    def variables(self) -> dict[str, str]:
        return {}
