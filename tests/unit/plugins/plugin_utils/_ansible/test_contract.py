# SPDX-License-Identifier: GPL-3.0-or-later
"""The contract with ansible-core: each function of the package, in one real run of ansible-playbook.

To test another ansible-core, install it with pytest in a virtual environment, and run this directory with its Python.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

PLUGINS = Path(__file__).with_name("plugins")
SECRET = "only-for-the-task"
# Stand-ins that connect nowhere: they run their last argument here, and tell it how it was reached.
SSH = """#!/bin/sh
case "$*" in *"Port=2202"*" other-address "*) ;; *) echo "No route to host" >&2; exit 255;; esac
for last; do :; done
REACHED=other exec sh -c "$last"
"""
SUDO = """#!/bin/sh
for last; do :; done
BECAME=root exec sh -c "$last"
"""
PLAYBOOK = """
- hosts: "{{ 'own' | kubeops.cluster.read_extra_vars }}"
  gather_facts: false
  tasks:
    - {name: files, probe: {what: files}}
    - {name: another_action, probe: {what: another_action}}
    - {name: values, probe: {what: values}}
    - {name: delegated, probe: {what: delegated}}
    - {name: secret, probe: {what: secret}}
    - {name: heartbeat, probe: {what: heartbeat}}
    - {name: beats, probe: {what: beats}}
    - {name: loop, debug: {msg: a}, loop: [{name: first}], loop_control: {label: "{{ item.name }}"}}
    - {name: hidden, debug: {msg: a}, no_log: true}
    - {name: quiet, set_fact: {a: 1}}
    - {name: diff, copy: {content: "new line\\n", dest: "{{ playbook_dir }}/written"}, diff: true}
    - {name: warns, find: {paths: "{{ playbook_dir }}/absent"}}
    - name: public
      kubeops.cluster.managed_files: {files: [{path: "{{ playbook_dir }}/public", content: "for everybody"}]}
      diff: true
    - name: compared
      kubeops.cluster.node_compare:
        parts: [{name: a, module: managed_files, options: {files: [{path: /absent/compared, content: a}]}}]
    - name: rejected
      kubeops.cluster.managed_files:
        files:
          - {path: "{{ playbook_dir }}/private", content: "first\\na line for nobody\\n", secret: true}
          # As a program that reads both files, and quotes the other.
          - {path: "{{ playbook_dir }}/main", content: text, validate: "sh -c 'echo bad a line for nobody; false' %s"}
      ignore_errors: true
    - block:
        - block:
            - {name: rescued, fail: {}}
      rescue:
        - {name: in rescue, fail: {}, ignore_errors: true}
- hosts: own,twin
  gather_facts: false
  tasks:
    - include_tasks: included.yml
    - include_tasks: included.yml
"""


def prepare(directory: Path) -> None:
    local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    hosts = {
        "own": {**local, "greeting": "{{ inventory_hostname }}", "secret_file": str(directory / "secret")},
        "twin": local,
    }
    remote = {"ansible_ssh_executable": str(directory / "ssh"), "ansible_become_exe": str(directory / "sudo")}
    other = {"ansible_host": "other-address", "ansible_port": 2202, "ansible_become": True}
    python = {"ansible_python_interpreter": "auto_silent", "ansible_pipelining": True}
    planes = {"hosts": {"down": {}, "other": other}, "vars": {**remote, **python, "ansible_connection": "ssh"}}
    everybody = {"hosts": hosts, "vars": {"ansible_interpreter_python_fallback": [sys.executable]}}
    (directory / "files").mkdir()
    for name, text in {
        "inventory.yml": yaml.safe_dump({"all": everybody, "control_plane": planes}),
        "play.yml": PLAYBOOK,
        "included.yml": "- {name: identity, probe: {what: identity}}",
        "files/sealed": VaultLib([("default", VaultSecret(b"phrase"))]).encrypt("a key").decode(),
        "phrase": "phrase",
        "secret": SECRET,
        "ssh": SSH,
        "sudo": SUDO,
    }.items():
        (directory / name).write_text(text)
        (directory / name).chmod(0o700 if text.startswith("#!") else 0o600)


@pytest.fixture(scope="module")
def run(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    directory = tmp_path_factory.mktemp("contract")
    prepare(directory)
    for kind, name in (("action", "probe.py"), ("callback", "recorder.py")):
        (directory / f"{kind}_plugins").mkdir()
        (directory / f"{kind}_plugins" / name).symlink_to(PLUGINS / name)
    (directory / "ansible.cfg").write_text(
        f"[defaults]\nstdout_callback = recorder\nremote_tmp = {directory}/tmp\nvault_password_file = phrase\n"
        f"[ssh_connection]\ncontrol_path_dir = {directory}/sockets\n"
    )
    playbook = Path(sys.executable).with_name("ansible-playbook")
    argv = [playbook, "-vvv", "-i", "inventory.yml", "-e", "kubeops_api_port=8443", "play.yml"]
    environment = {**os.environ, "ANSIBLE_CONFIG": str(directory / "ansible.cfg")}
    done = subprocess.run(
        argv, cwd=directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert (directory / "seen.json").exists(), done.stdout + done.stderr
    seen = json.loads((directory / "seen.json").read_text())
    assert done.returncode == 0, [events[-1]["result"] for events in seen["tasks"].values()][-1]
    return {**seen, "stdout": done.stdout}


def event(run: dict[str, Any], task: str) -> Any:
    return run["tasks"][task][0]


def seen(run: dict[str, Any], task: str) -> Any:
    return event(run, task)["result"]["seen"]


def test_a_file_is_found_beside_the_playbook_and_decrypted(run: dict[str, Any]) -> None:
    assert seen(run, "files")["decrypted"] == "a key"


def test_uploads_share_a_directory_that_ends_with_the_task(run: dict[str, Any]) -> None:
    files = seen(run, "files")
    (directory,) = {Path(path).parent for path in files["copies"]}
    assert (files["same"], directory.exists()) == (True, False)


def test_another_action_runs_with_its_own_options(run: dict[str, Any]) -> None:
    assert seen(run, "another_action") == ["from debug", {"what": "another_action"}, "local"]


def test_a_variable_is_read_with_and_without_templating(run: dict[str, Any]) -> None:
    assert (seen(run, "values")["templated"], seen(run, "values")["untemplated"]) == ("own", "inventory_hostname")


def test_tasks_see_a_converted_extra_variable(run: dict[str, Any]) -> None:
    assert (seen(run, "values")["extra"], seen(run, "values")["converted"]) == (["kubeops_api_port"], 8443)


def test_another_host_is_reached_with_its_own_address_port_and_become(run: dict[str, Any]) -> None:
    found = seen(run, "delegated")
    assert (found["module"], found["shell"], found["down"]) == (["other", "other root"], "other root", "unreachable")


def test_the_task_keeps_its_own_connection_and_python(run: dict[str, Any]) -> None:
    assert (seen(run, "delegated")["own"], seen(run, "delegated")["facts"]) == (["", True], [])


def test_an_ssh_command_carries_standard_input_and_output(run: dict[str, Any]) -> None:
    assert (seen(run, "delegated")["relayed"], seen(run, "delegated")["no_ssh"]) == ("relayed", [])


def test_the_reply_of_another_host_is_not_logged(run: dict[str, Any]) -> None:
    printed = "\n".join(run["printed"])
    assert seen(run, "secret") == len(SECRET)
    assert "SSH: EXEC" in printed and SECRET not in printed + run["stdout"]


def test_an_error_quotes_no_line_of_a_secret_file(run: dict[str, Any]) -> None:
    message = event(run, "rejected")["result"]["msg"]
    assert "bad ********" in message and "for nobody" not in json.dumps(run)


def test_public_options_are_not_taken_for_secrets(run: dict[str, Any]) -> None:
    assert "+for everybody" in event(run, "public")["diff"]
    assert "/absent/compared" in json.dumps(json.loads(event(run, "compared")["shown"])["parts"])


def test_a_heartbeat_reaches_its_host_after_its_task_and_prints_nothing(run: dict[str, Any]) -> None:
    assert seen(run, "beats") == "other"
    assert "from the heartbeat" not in "\n".join([*run["printed"], run["stdout"]])


def test_a_task_has_one_id_for_all_hosts_and_another_in_each_include(run: dict[str, Any]) -> None:
    events = run["tasks"]["identity"]
    ids = [one["result"]["seen"] for one in events]
    assert ids == [one["id"] for one in events] and sorted(one["host"] for one in events[:2]) == ["own", "twin"]
    assert ids[0] == ids[1] != ids[2] == ids[3]


def test_a_failure_is_known_to_be_rescued(run: dict[str, Any]) -> None:
    assert [event(run, task)["handled"] for task in ("rescued", "in rescue", "quiet")] == [True, False, False]


def test_ansibles_keys_in_a_result(run: dict[str, Any]) -> None:
    assert [event(run, task)["message"] for task in ("values", "quiet")] == [True, False]
    assert [event(run, task)["hidden"] for task in ("hidden", "quiet")] == [True, False]
    assert [event(run, task)["label"] for task in ("loop", "quiet")] == ["first", None]
    assert not [name for name in event(run, "values")["result"] if name.startswith("_")]


def test_the_playbook_and_a_diff_are_read(run: dict[str, Any]) -> None:
    assert Path(run["playbook"]).name == "play.yml" and "+new line" in event(run, "diff")["diff"]


def test_a_warning_goes_through_the_intercepted_display(run: dict[str, Any]) -> None:
    assert [line for line in run["printed"] if "[WARNING]" in line and "Skipped" in line]
    assert "restored" in run["stdout"] and "restored" not in run["printed"]


def test_ansible_holds_the_display_lock_while_it_forks(run: dict[str, Any]) -> None:
    assert run["forks_locked"] and all(run["forks_locked"])
