# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore keeps the pod network and the DNS cache if they matched the inventory, and otherwise names the command."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths as node_paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import leaked_addresses
from ansible_collections.kubeops.cluster.plugins.module_utils._host import static_pods
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import bridge
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.restored import installed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import since_snapshot
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.restored_network import (
    CACHE,
    COREFILE,
    NETWORK,
    PARTS,
    POLICIES,
    compare,
)

from tests import migrations
from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import Rehearsal
from tests.role_variables import host
from tools import paths

FLANNEL = "flannel.yml"
CONFIG = {"kind": "ConfigMap", "metadata": {"name": "kube-flannel-cfg"}, "data": {"net-conf.json": "{}"}}
RUNNING = {"before": {"nodes": ["cp1"], "settings": {}}}


def tasks_up_to(role: str, function: str, count: int) -> list[dict[str, Any]]:
    """The role's task with this function, and those before it that load variables."""
    tasks = yaml.safe_load((paths.ROOT / "roles" / role / "tasks/main.yml").read_text())
    (last,) = (number for number, task in enumerate(tasks) if f"restored_network.py:{function}" in str(task))
    return list(tasks[last + 1 - count : last + 1])


@pytest.mark.parametrize(
    ("manifest", "answers", "nodes", "calls", "warning"),
    [
        pytest.param(FLANNEL, {}, ["cp1"], ["pod_network", "cluster_dns"] * 2, "", marks=FULL_ONLY),
        (FLANNEL, {"pod_network": {"changed": True}}, ["cp1"], ["pod_network", *["cluster_dns"] * 2], "it differed"),
        pytest.param(
            "/missing.yml",
            {},
            ["cp1"],
            ["cluster_dns"] * 2,
            "the manifest /missing.yml cannot be read",
            marks=FULL_ONLY,
        ),
        pytest.param("odd.yml", {}, ["cp1"], ["cluster_dns"] * 2, "of an unexpected error", marks=FULL_ONLY),
        pytest.param(FLANNEL, {}, [], [], "", marks=FULL_ONLY),
    ],
    ids=["matching", "pending change", "no manifest", "odd manifest", "no API"],
)
def test_the_tasks_before_and_after_the_restore(
    tmp_path: Path, manifest: str, answers: dict[str, Any], nodes: list[str], calls: list[str], warning: str
) -> None:
    groups = {"etcd": ["e1"], "control_plane": ["cp1"], "workers": ["w1"]}
    stage = Rehearsal(tmp_path, groups, answers=answers, roles=("cni", "cluster_verify"))
    (tmp_path / "calls").touch()
    (tmp_path / FLANNEL).write_text(yaml.safe_dump(CONFIG))
    (tmp_path / "odd.yml").write_text(yaml.safe_dump({**CONFIG, "data": {}}))
    seen = {"set_fact": {"__etcd_restore_seen": {"before": {"nodes": nodes}}}}
    plays = [
        {"hosts": "etcd:control_plane", "tasks": [seen, *tasks_up_to("etcd_restore", "compare", 2)]},
        {"hosts": "workers:control_plane", "tasks": tasks_up_to("etcd_aftermath", "update", 3)},
    ]
    plays = [{**play, "gather_facts": False} for play in plays]
    done = stage.run_plays(plays, cni_manifest=str(tmp_path / manifest), kubeops_dns_cache=True)
    output = " ".join((done.stdout + done.stderr).split())
    assert done.returncode == 0, output
    assert [call.module for call in stage.calls] == calls, output
    assert (f"does not update the pod network, because {warning}" in output) == bool(warning)
    assert ("kubeops.cluster.create_cluster" in output) == bool(warning)


def test_the_plan_names_both(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(since_snapshot, "read_values", lambda *_: {})
    network = {"kept": [CACHE], "left": {NETWORK: "it is broken"}}
    seen = {"cp1": RUNNING, "cp2": RUNNING}
    given = host("cni", kubeops_backup_key="", etcd_restore_other_cluster=False)
    found = since_snapshot.changes(given, path="", seen=seen, network=network)
    assert found["reason"].endswith("if the snapshot differs: the DNS cache")
    assert "the pod network, because it is broken" in found["shown"][-1]


def test_a_node_s_files_keep_an_older_snapshot_out(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    own = tmp_path / "10-own.conflist"
    own.write_text(bridge.conflist(bridge.Node("cp1", (), ("10.245.3.0/25",))))
    (tmp_path / "record").write_text(migrations.record(network=migrations.OTHER_SUBNET))
    command = ["kube-controller-manager", "--allocate-node-cidrs=true", f"--cluster-cidr={migrations.NEW}"]
    manifest = yaml.safe_dump({"kind": "Pod", "spec": {"containers": [{"command": command, "image": "a:v1.34.3"}]}})
    monkeypatch.setattr(static_pods, "manifest_text", lambda _name: manifest)
    monkeypatch.setattr(leaked_addresses, "CONFIGURATIONS", str(tmp_path))
    monkeypatch.setattr(node_paths, "MIGRATION", str(tmp_path / "record"))
    monkeypatch.setitem(installed.OWN_RANGES, "bridge", (str(own), installed.OWN_RANGES["bridge"][1]))
    monkeypatch.setattr(since_snapshot, "read_values", lambda *_: {})
    found = installed.observe()
    assert (found["plugin"], found["pod_subnet"], found["pod_cidrs"]) == ("bridge", migrations.NEW, ["10.245.3.0/25"])
    seen = {name: {**RUNNING, "installed": found} for name in ("cp1", "cp2")}
    given = host("cni", kubeops_backup_key="", ansible_play_hosts=["cp1"])
    nobody: Any = None
    assert compare(nobody, given, {}, seen=seen)["left"] == {}
    with pytest.raises(Refusal, match="a migration is unfinished"):
        since_snapshot.changes(given, path="", seen=seen, network={})


def test_the_plan_names_settings_that_were_edited_by_hand() -> None:
    values = {key: b"stored" for key, _entry in since_snapshot.ENTRIES.values()}
    kept = dict.fromkeys(("kubeadm-config", "kubelet-config", "kube-proxy"), "")
    assert since_snapshot.from_snapshot(values, {"nodes": ["cp1"], "settings": kept}) == ["coredns"]
    assert since_snapshot.from_snapshot(values, {"nodes": [], "settings": {}}) == []


@pytest.mark.parametrize(("given", "parts"), [({}, []), ({"kubeops_dns_hosts": {}}, [COREFILE])])
def test_the_corefile_is_updated_if_the_inventory_has_dns_settings(given: dict[str, Any], parts: list[str]) -> None:
    here = host("cni", ansible_play_hosts=["cp1"], **given)
    assert [part for part in (COREFILE, CACHE) if PARTS[part][1](here)] == parts


def test_a_rescue_deletes_the_revoked_access_that_any_node_has_saved(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(since_snapshot, "connection", lambda _host: {})
    seen: dict[str, Any] = {"cp1": {}, "cp2": {"before": {"revoked": ["token"]}}}
    assert since_snapshot.authorities(host("cni"), seen=seen)["revoked"] == ["token"]


def compared(answer: dict[str, Any], before: dict[str, Any], **given: Any) -> dict[str, Any]:
    nodes: Any = SimpleNamespace(run=lambda *_arguments, **_options: ("cp1", answer))
    seen = {name: {"before": {"nodes": ["cp1"], **before}} for name in ("cp1", "cp2")}
    return compare(nodes, host("cni", ansible_play_hosts=["cp1"], kubeops_cni="bridge", **given), {}, seen=seen)


@pytest.mark.parametrize(("address", "kept"), [("10.0.0.1", [COREFILE]), ("10.0.0.2", [])])
def test_a_repeated_restore_keeps_what_matched_unless_the_inventory_changed(address: str, kept: list[str]) -> None:
    first = compared({}, {}, kubeops_dns_hosts={"db": "10.0.0.1"})
    assert compared({"failed": True}, {"network": first["hashes"]}, kubeops_dns_hosts={"db": address})["kept"] == kept


@pytest.mark.parametrize("nodes", [["cp1"], []], ids=["broken", "no API"])
@pytest.mark.parametrize(("used", "wanted", "kept"), [(True, True, [CACHE]), (False, True, []), (True, False, [])])
def test_a_dns_cache_in_use_is_kept(nodes: list[str], used: bool, wanted: bool, kept: list[str]) -> None:
    assert compared({"failed": True}, {"nodes": nodes, "dns_cache": used}, kubeops_dns_cache=wanted)["kept"] == kept


@pytest.mark.parametrize(
    ("used", "wanted", "kept"), [(True, None, True), (True, True, True), (True, False, False), (False, None, False)]
)
def test_a_policy_controller_in_use_is_kept(used: bool, wanted: bool | None, kept: bool) -> None:
    nodes: Any = SimpleNamespace(run=lambda *_arguments, **_options: ("cp1", {"changed": True}))
    seen = {name: {"before": {"nodes": ["cp1"], "network_policies": used}} for name in ("cp1", "cp2")}
    given = host("cni", ansible_play_hosts=["cp1"], kubeops_cni="flannel", kubeops_network_policies=wanted)
    found = compare(nodes, given, {}, seen=seen)
    assert (POLICIES in found["kept"]) == kept and POLICIES not in found["left"]
