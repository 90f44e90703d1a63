# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight in create_cluster, on the simulated hosts of the benchmark scale."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from tests.benchmarks import scale
from tests.e2e.cluster import FULL_ONLY
from tools import paths

CREATE = {"ansible.builtin.import_playbook": "kubeops.cluster.create_cluster"}
ROLE = {"hosts": "all", "gather_facts": False, "roles": ["kubeops.cluster.preflight"]}
BLOCKED = {"host": "cp0", "address": "10.8.0.2", "port": 6443, "protocol": "tcp", "result": "timeout", "detail": ""}


def workers(inventory: dict[str, Any]) -> Any:
    return inventory["all"]["children"]["workers"]["hosts"]


def run(directory: Path, inventory: dict[str, Any], plays: list[Any], *arguments: str) -> tuple[int, str]:
    (directory / "hosts.json").write_text(json.dumps(inventory), encoding="utf-8")
    (directory / "plays.json").write_text(json.dumps(plays), encoding="utf-8")
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(paths.COLLECTIONS),
        "ANSIBLE_CONNECTION_PLUGINS": str(scale.RECORDED / "connection"),
        "ANSIBLE_PIPELINING": "1",
    }
    done = subprocess.run(
        [Path(sys.executable).with_name("ansible-playbook"), "-i", "hosts.json", "plays.json", *arguments],
        cwd=directory, env=environment, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL,
    )  # fmt: skip
    return done.returncode, " ".join((done.stdout + done.stderr).split())


@FULL_ONLY
def test_only_a_host_with_values_to_keep_gets_a_third_task(tmp_path: Path) -> None:
    inventory = scale.inventory(5, new=False)
    live = json.loads((scale.RECORDED / "answers.json").read_text(encoding="utf-8"))["live_settings"]
    live["live"]["nodes"] = {"renamed": [workers(inventory)["w4"]["ansible_host"]]}
    inventory["all"]["vars"]["answers"]["live_settings"] = live
    check = {"ansible.builtin.assert": {"that": "hostvars.w4.kubeops_node_name == 'renamed'"}}
    after = {"hosts": "cp1", "gather_facts": False, "tasks": [check]}
    code, said = run(tmp_path, inventory, [CREATE, after], "--check", "--limit", "!cp0")
    assert code == 0, said
    recap = re.findall(r"(w\d) : ok=(\d+) changed=0 unreachable=0 failed=0 skipped=(\d+)", said)
    assert recap == [("w3", "2", "0"), ("w4", "3", "0")]


@FULL_ONLY
def test_an_invalid_argument_of_any_host_is_refused(tmp_path: Path) -> None:
    inventory = scale.inventory(5, new=False)
    workers(inventory)["cp0"] = {"preflight_worker_cpus": "many"}
    workers(inventory)["w3"]["preflight_worker_cpus"] = "{{ preflight_control_plane_cpus }}"
    workers(inventory)["w4"].update(preflight_end_of_life="{{ level }}", level="fatal")
    code, said = run(tmp_path, inventory, [CREATE])
    assert code != 0
    assert "Validation of arguments failed" in said
    assert "argument 'preflight_worker_cpus' is of type" in said.replace("''", "'")  # YAML output doubles quotes
    assert "value of preflight_end_of_life must be one of: warning, error, got: fatal (w4)" in said
    assert "w3" not in said
    assert "Read the settings of the live cluster" not in said


@FULL_ONLY
def test_an_invalid_argument_of_a_later_role_is_refused_before_the_first_change(tmp_path: Path) -> None:
    inventory = scale.inventory(5, new=True)
    inventory["all"]["vars"].update(kubeops_on_partial=None, kubeops_cni=None, kubeops_node_name=None)
    # Only control plane nodes read the second one.
    workers(inventory)["w4"].update(
        cluster_verify_depth="deep", control_plane_api_server_extra_volumes="{{ undefined_here }}"
    )
    code, said = run(tmp_path, inventory, [{**CREATE, "vars": {"kubelet_serving_timeout": "soon"}}])
    assert code != 0
    assert re.search(r"value of cluster_verify_depth must be one of: [^:]*, got: deep \(w4\)", said), said
    assert "kubelet_serving_timeout" in said
    assert "kubeops_on_partial has no value" in said
    assert "kubeops_cni has no value" not in said, "the cluster's pod network is kept"
    assert "kubeops_node_name" not in said
    assert "undefined_here" not in said
    assert "Take the cluster lock" not in said


@FULL_ONLY
def test_a_play_variable_outranks_an_invalid_value_in_the_inventory(tmp_path: Path) -> None:
    inventory = scale.inventory(4, new=False)
    workers(inventory)["w3"]["preflight_worker_cpus"] = "many"
    code, said = run(tmp_path, inventory, [{**CREATE, "vars": {"preflight_worker_cpus": 2}}], "--check")
    assert code == 0, said


@FULL_ONLY
def test_node_facts_names_an_undefined_variable_for_its_network_test(tmp_path: Path) -> None:
    task = {"kubeops.cluster.node_facts": {"reachability": "mistyped"}}
    code, said = run(tmp_path, scale.inventory(4, new=False), [{"hosts": "w3", "gather_facts": False, "tasks": [task]}])
    assert code != 0
    assert "reachability names the variable mistyped, which is not defined" in said


@FULL_ONLY
@pytest.mark.parametrize(("play", "wanted"), [(CREATE, True), (ROLE, False)], ids=["refused", "turned off"])
def test_the_network_of_a_new_host_is_tested(tmp_path: Path, play: dict[str, Any], wanted: bool) -> None:
    inventory = scale.inventory(4, new=True)
    inventory["all"]["vars"]["answers"]["reachability"] = {"peers": [BLOCKED], "names": [], "sources": []}
    code, said = run(tmp_path, inventory, [play], "-e", f"preflight_reachability={wanted}")
    assert (code != 0, "10.8.0.2" in said) == (wanted, wanted), said
    assert not re.search(r"ERROR [\w.]+ [\w, ]*w3", said), "a node that has joined is not tested"
