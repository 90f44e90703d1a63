# SPDX-License-Identifier: GPL-3.0-or-later
"""The last screen of real runs: with Ansible's defaults, with the callback progress, and through ansible-runner."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.health import closing
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output import last_screen

from tests.benchmarks import scale
from tests.e2e.cluster import FULL_ONLY
from tools import paths

pytestmark = pytest.mark.oldest_core
PROGRESS = {"ANSIBLE_STDOUT_CALLBACK": "kubeops.cluster.progress"}
MODULE = """
from ansible.module_utils.basic import AnsibleModule
module = AnsibleModule({"text": {}})
module.warn(module.params["text"])
module.exit_json(changed=True)
"""
ACTION = """
from ansible.plugins.action import ActionBase
class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        self._display.warning(self._task.args["text"])
        return {}
"""
LONG = "/var/lib/kubeops/etcd-snapshots/etcd-kubernetes-20270108T164025Z-manual.db is the only copy"
TASKS = [
    {"name": "Save", "module_warns": {"text": f"On {{{{ inventory_hostname }}}}, {LONG}"}},
    {"action_warns": {"text": "the lock was not stored"}},
    {"module_warns": {"text": "topsecret"}, "no_log": True},
    {"action_warns": {"text": "topsecret {{ item }}"}, "no_log": True, "loop": [1]},
    {"debug": {"msg": "WARNING: a key is missing"}, "run_once": True},
    {"name": "Result - hidden", "debug": {"msg": "topsecret"}, "no_log": True},
    {"name": "Result - backup", "debug": {"msg": "The backup is verified."}, "run_once": True},
    {"debug": {"msg": "later"}, "loop": list(range(8))},
]


def write(directory: Path, tasks: list[dict[str, Any]], later: tuple[Any, ...] = ()) -> None:
    (directory / "callback_plugins").symlink_to(paths.ROOT / "playbooks/callback_plugins")
    for file, text in {"library/module_warns.py": MODULE, "action_plugins/action_warns.py": ACTION}.items():
        (directory / file).parent.mkdir()
        (directory / file).write_text(text)
    (directory / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}, *later]))
    variables = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    (directory / "hosts.json").write_text(json.dumps({"all": {"hosts": {"cp1": {}, "cp2": {}}, "vars": variables}}))


def screen(directory: Path, *arguments: str, awx: bool = False, **settings: str) -> list[str]:
    """The last 24 lines, without the run's time and the banner's stars."""
    (directory / "ansible.cfg").touch()
    programs = Path(sys.executable).parent
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    environment.update(settings, ANSIBLE_COLLECTIONS_PATH=str(paths.COLLECTIONS), ANSIBLE_PIPELINING="1")
    environment.update(ANSIBLE_CONNECTION_PLUGINS=str(scale.RECORDED / "connection"), ANSIBLE_NOCOLOR="1")
    environment["PATH"] = f"{programs}:{environment['PATH']}"
    runner = ["ansible-runner", "run", ".", "--project-dir", ".", "--inventory", str(directory / "hosts.json"), "-p"]
    argv = [*(runner if awx else ["ansible-playbook", "-i", "hosts.json"]), *(arguments or ["play.json"])]
    printed = subprocess.run(
        argv, cwd=directory, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
    ).stdout
    return [re.sub(r" (in|after) (\d+ min )?\d+ s| \*+$", "", line) for line in printed.splitlines()[-24:]]


@pytest.mark.parametrize(
    ("awx", "settings"),
    [
        (False, {"ANSIBLE_CALLBACKS_ENABLED": "kubeops.cluster.stage_timer"}),
        pytest.param(False, PROGRESS, marks=FULL_ONLY),
        pytest.param(True, {}, marks=FULL_ONLY),
        pytest.param(True, PROGRESS, marks=FULL_ONLY),
    ],
    ids=["default", "progress", "awx", "awx-progress"],
)
def test_a_run_ends_with_each_warning_and_its_result(tmp_path: Path, awx: bool, settings: dict[str, str]) -> None:
    write(tmp_path, TASKS)
    lines = screen(tmp_path, awx=awx, **settings)
    assert lines[-8:] == [
        "",
        f"Warning (cp1, cp2): On HOST, {LONG}",
        lines[-6],
        "Warning: a key is missing",
        "",
        "RESULT",
        "play finished on 2 hosts, with changes.",
        "The backup is verified.",
    ], "\n".join(lines)
    # Since ansible-core 2.19, the result has an action's warnings, and so their hosts are known.
    assert re.fullmatch(r"Warning( \(cp1, cp2\))?: the lock was not stored", lines[-6])
    assert lines.count("RESULT") == 1


@FULL_ONLY
def test_a_run_without_a_result_lists_its_changes(tmp_path: Path) -> None:
    planned = {"name": "Plan", "debug": {}, "changed_when": True, "check_mode": True}
    write(tmp_path, [planned, {"name": "Renew", "debug": {}, "changed_when": True}])
    assert screen(tmp_path, "play.json", "--limit", "cp2")[-3:] == [
        "play finished on 1 host, with changes.",
        "It ran with --limit cp2",
        "Changed cp2: Renew",
    ]


@FULL_ONLY
def test_a_run_that_ansible_gives_up_shows_no_result(tmp_path: Path) -> None:
    write(tmp_path, TASKS[-2:-1], ({"hosts": "{{ undefined }}"},))
    assert screen(tmp_path)[-2:] == ["WHY THE RUN FAILED", "play did not finish. It ended."]


@FULL_ONLY
def test_create_cluster_says_that_there_is_nothing_to_do(tmp_path: Path) -> None:
    (tmp_path / "hosts.json").write_text(json.dumps(scale.inventory(5, new=False)))
    lines = screen(tmp_path, "kubeops.cluster.create_cluster", "-e", "upgrade_cluster_reboot=true")
    assert lines[-3:-1] == ["RESULT", "create_cluster finished on 5 hosts, without changes."], "\n".join(lines)
    assert lines[-1].startswith("Nothing to do: ")
    assert len([line for line in lines if re.match("Warning.*upgrade_cluster_reboot", line)]) == 1


def test_the_warnings_of_500_hosts_do_not_hide_another() -> None:
    warnings = last_screen.Warnings()
    for number in range(500):
        warnings.add(f"w{number} has no clock", "Clock", [f"w{number}"])
        warnings.add(f"The disk {number} is full. " * 30, "Disk", [f"w{number}"])
    warnings.add("No backup has a copy.", "Backup")
    lines = warnings.lines(8, 80)
    assert last_screen.rows(lines, 80) == 8
    assert lines[0] == "Warning (w0, w1, w2 and 497 more): HOST has no clock"
    assert "Warning: No backup has a copy." in lines and lines[-1] == "See above for 495 more warnings."


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (["1. a", "   Run: b"], ["1. a", "   Run: b"]),
        (["1. a", "   Run: " + "b" * 400, "2. c"], ["1. a", "2. c", "See above for the details."]),
        ([*map(str, range(500))], ["0", "1", "[see above for 496 more lines]", "498", "499"]),
    ],
)
def test_a_long_result_loses_only_whole_lines(lines: list[str], expected: list[str]) -> None:
    assert last_screen.result(lines, 5, 80) == expected


def test_a_check_names_its_errors_first_and_does_not_count_unknown_as_ok() -> None:
    statuses = {"Drift": "unknown", "DNS": "ok", "etcd": "error"}
    checks = [{"title": title, "status": status, "summary": "x", "findings": []} for title, status in statuses.items()]
    shown = closing.checked(None, checks=checks)["shown"]
    assert shown == ["1 of 3 checks are ok.", "error    etcd: x", "unknown  Drift: x"]
