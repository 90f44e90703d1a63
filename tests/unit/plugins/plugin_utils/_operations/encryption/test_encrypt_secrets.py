# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of encrypt_secrets on control planes in memory: how keys travel, and what snapshots keep."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.encryption import (
    clear_text,
    encrypt_secrets,
    keys,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import cluster_lock
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

HOSTS, OLD = ["cp1", "cp2"], "secretbox:key1"
ROTATION = {"encrypt_secrets_key_created_before": "2020-01-01"}
REMOVAL = {"encrypt_secrets_remove_old_keys": "true", "kubeops_confirm": "kubernetes"}
CLEAN = {"database": False, "segments": [], "upgrade_copies": [], "other_copies": []}
CLEAN.update(can_defragment=True, can_rotate=True)


class Nodes:
    def __init__(self) -> None:
        self.files = {name: {OLD: "old", "identity": ""} for name in HOSTS}
        self.secrets = {OLD: 3}
        self.found: dict[str, dict[str, Any]] = {}
        self.snapshots = [{"path": "/a.db", "taken_at": "2021-01-01T00:00:00+00:00", "manifest": None}]

    def run_on(self, name: str, _module: str, options: dict[str, Any]) -> dict[str, Any]:
        own, names = self.files[name], options.get("names", [])
        if options["state"] == "configured":
            self.files[name] = {key: {**options["secrets"], **own}[key] for key in names}
        if options["state"] == "rewritten":
            self.secrets = {names[0]: 3}
        return {
            "node": {"name": name, "enabled": True, "keys": list(own), "fingerprints": own},
            "cluster": {"control_planes": HOSTS, "recorded": True, "secrets": self.secrets},
            "secrets": own,
            "found": {**CLEAN, **self.found.get(name, {})},
            "snapshots": self.snapshots * (name == "cp2"),
        }


@pytest.fixture
def nodes(monkeypatch: pytest.MonkeyPatch) -> Nodes:
    monkeypatch.setattr(encrypt_secrets.Maintenance, "around", lambda _self, act: act())
    monkeypatch.setattr(cluster_lock.ClusterLock, "take", lambda _self, _holder: False)
    made = Nodes()
    monkeypatch.setattr(made, "shell", None, raising=False)
    return made


def host(name: str = "cp1", **more: object) -> Host:
    run = {"ansible_play_hosts": HOSTS, "ansible_check_mode": False}
    inventory = {"groups": {"control_plane": HOSTS}, "hostvars": {one: {} for one in HOSTS}}
    return Host({"inventory_hostname": name, **inventory, **run, **more})


def play(nodes: Any, **variables: object) -> dict[str, Any]:
    for stage in encrypt_secrets.plan(nodes, host(**variables), {})["stages"]:
        for name in HOSTS:
            encrypt_secrets.carry_out(nodes, host(name, **variables), {"stage": stage})
    return encrypt_secrets.verify(nodes, host(**variables), {}, stages=[])


def test_an_old_key_stays_as_long_as_its_snapshot(nodes: Nodes) -> None:
    assert play(nodes, **ROTATION, **REMOVAL)["old_keys"] == {OLD: ["cp2:/a.db"]}
    (new,) = nodes.secrets
    assert list(nodes.files["cp1"]) == [new, OLD, "identity"] and nodes.files["cp1"] == nodes.files["cp2"]
    nodes.snapshots = []
    assert play(nodes, **ROTATION)["old_keys"] == {OLD: []}
    assert play(nodes, **ROTATION, **REMOVAL)["old_keys"] == {}
    assert [list(file) for file in nodes.files.values()] == [[new, "identity"]] * 2


def test_clear_text_is_planned_and_verified_although_the_keys_are_done(nodes: Any) -> None:
    assert not encrypt_secrets.plan(nodes, host(), {})["stages"]
    nodes.found = {"cp2": {"segments": ["0-0.wal"], "other_copies": ["/var/lib/etcd/member.1"]}}
    assert encrypt_secrets.plan(nodes, host(), {})["stages"] == ["scrub"]
    with pytest.raises(KubeopsError, match="still contain unencrypted"):
        encrypt_secrets.verify(nodes, host(), {}, stages=["scrub"])

    nodes.found["cp1"] = {"can_rotate": False}
    assert not encrypt_secrets.plan(nodes, host(), {})["stages"]
    said = "\n".join(encrypt_secrets.verify(nodes, host(), {}, stages=[])["clear_text"])
    assert "log on cp2 has" in said and "cp2:/var/lib/etcd/member.1" in said and "cp2:/a.db" in said

    nodes.found["cp1"] = {"database": True, "can_defragment": False}
    with pytest.raises(KubeopsError, match="cp1 has too little free disk space"):
        encrypt_secrets.plan(nodes, host(), {})


def test_a_member_is_compacted_before_its_defragmentation(nodes: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    calls = []

    def run_on(name: str, module: str, options: dict[str, Any]) -> dict[str, Any]:
        calls.append((name, options.get("state", module), options.get("name")))
        members = [{"name": "etcd2", "client_urls": options.get("endpoints")}]
        return {"changed": True, "found": CLEAN, "members": members, "plan": []}

    monkeypatch.setattr(nodes, "run_on", run_on)
    addresses = {name: {"kubeops_node_ip": f"10.0.0.{name[-1]}"} for name in HOSTS}
    assert clear_text.scrub(nodes, host("cp2", hostvars=addresses), {"rotate": True})["changed"]
    states = ["compacted", "kubeops.cluster.managed_files", "listed", "defragmented", "purged"]
    assert calls == [("cp2", state, "etcd2" if state == "defragmented" else None) for state in states]


def test_no_stage_begins_before_the_previous_one_is_complete(nodes: Any) -> None:
    encrypt_secrets.carry_out(nodes, host(**ROTATION), {"stage": keys.ADD})
    with pytest.raises(KubeopsError, match="still to do on cp2"):
        encrypt_secrets.carry_out(nodes, host(), {"stage": keys.SWITCH})
    added = list(nodes.files["cp1"])[-1]
    assert play(nodes)["secrets"] == {added: 3}


@pytest.mark.parametrize(
    ("variables", "words"),
    [
        ({"ansible_play_hosts": ["cp1"]}, "leaves out cp2"),
        ({"encrypt_secrets_remove_old_keys": True}, "needs a confirmation"),
        ({"kubeops_encryption_at_rest": False}, "is false"),
    ],
)
def test_refused_requests(nodes: Any, variables: dict[str, Any], words: str) -> None:
    with pytest.raises(KubeopsError, match=words):
        encrypt_secrets.plan(nodes, host(**variables), {})
