# SPDX-License-Identifier: GPL-3.0-or-later
"""take_over_cluster on simulated hosts, with etcd on a control plane node, a worker and a dedicated host."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests import kubespray_cluster as theirs
from tests.e2e.cluster import FULL_ONLY
from tests.unit.playbooks import test_take_over_cluster as base

pytestmark = FULL_ONLY

MEMBERS = ("cp0", "w3", "e4")
RESTART = [{"action": "restart", "target": "etcd", "reason": "a test"}]
DEDICATED = {"etcd": {"hosts": {"e4": {"ansible_host": theirs.MACHINES["e4"]}}}}


def answers(host: str) -> dict[str, Any]:
    given = base.answers(host)
    found = given["take_over"]["found"]
    found["etcd"] = theirs.service(host, MEMBERS) if host in MEMBERS else None
    if host not in theirs.ADDRESSES:
        found.update(kubespray=False, kubelet=None, runtime=None)
        given["node_facts"]["ansible_facts"]["kubeops_node"].update(kubernetes={"state": "absent", "evidence": []})
    given.update(cert_sign={"ca_certificate": "Kubespray's"}, stat={"stat": {"exists": True}})
    return {**given, "etcd_instance": {"condition": "due", "has_data": True, "plan": RESTART, "changed": True}}


@pytest.fixture
def inventory(tmp_path: Path) -> Path:
    groups = {"control_plane": theirs.CONTROL_PLANES, "workers": ["w3"]}
    children = {
        group: {"hosts": {name: {"ansible_host": theirs.ADDRESSES[name]} for name in names}}
        for group, names in groups.items()
    }
    texts = {
        "hosts.yml": {"all": {"children": {**children, **DEDICATED}}},
        "group_vars/all.yml": base.VARIABLES,
        **{f"host_vars/{name}.yml": {"answers": answers(name)} for name in theirs.MACHINES},
    }
    for name, content in texts.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(yaml.safe_dump(content), encoding="utf-8")
    return tmp_path


def test_a_dry_run_shows_the_restarts_and_writes_nothing(inventory: Path) -> None:
    before = (inventory / "hosts.yml").read_text()
    code, said = base.play(inventory, "--check", "--diff")
    assert code == 0 and "restart etcd" in said and "+etcd_version: 3.5.29" in said and "+    w3: {}" in said, said
    assert (inventory / "hosts.yml").read_text() == before


def test_the_members_restart_in_turn_and_become_the_group(inventory: Path) -> None:
    before = yaml.safe_load((inventory / "hosts.yml").read_text())
    said = base.play(inventory)[1]
    # The simulated nodes still report Kubespray's settings afterwards, so create_cluster refuses them.
    assert {*re.findall(r"^ *ERROR +(\S+)", said, re.MULTILINE)} == {"node.made_with"}, said
    turns = re.findall(r"restart or replace the member\].*?^changed: \[(\w+)\]", said, re.DOTALL | re.MULTILINE)
    assert sorted(turns) == sorted(MEMBERS), said
    assert yaml.safe_load((inventory / "hosts.yml").read_text()) == {**before, "etcd": {"hosts": {"cp0": {}, "w3": {}}}}
    written = yaml.safe_load((inventory / "group_vars/all.yml").read_text())
    assert (written["kubeops_external_etcd"], written["etcd_settings"]["ETCD_ELECTION_TIMEOUT"]) == ({}, "5000")
