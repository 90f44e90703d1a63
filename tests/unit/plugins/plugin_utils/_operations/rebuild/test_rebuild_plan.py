# SPDX-License-Identifier: GPL-3.0-or-later
"""When a rebuild is refused, and where a repeated one continues."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import bech32
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import first_node
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd_backup
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.rebuild import options, plan
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

CONFIGURATION = "{kubernetesVersion: v1.34.3, etcd: {local: {}}, networking: {podSubnet: 10.244.0.0/16}}"
SERVED = {"kubernetes_cas": ["ca"], "configuration": CONFIGURATION, "kubelet": "", "encryption_keys": ["one"]}
BACKUP = {
    **SERVED, "sha256": "this", "path": "/a.db", "taken_at": "", "endpoint": "api:6443", "cluster_name": "prod",
    "nodes": {"cp1": ["10.0.0.1"], "old2": ["10.0.1.2"], "old3": ["10.0.1.3"]}, "left_out": [],
    "traits": {"ca": ["ca"], "sa": ["old"], "encryption": ["one"]}, "proxy_variables": ["https_proxy"],
    "pod_networks": ["flannel"], "migrating": False,
}  # fmt: skip
EMPTY = {
    "mark": "", "unfinished": "", "control_plane": False, "joined": False, "has_data": False, "kubernetes_cas": [],
    "hardening": "", "responding": [], "endpoint_responds": False, "etcd": {}, "token_signers": {},
    "proxy_variables": [],
}  # fmt: skip
TWO_STEPS = "rebuild with -e kubeops_snapshot=b.db. For the older data, then run restore_etcd -e kubeops_snapshot=/a.db"
RESTORED = {"mark": "this", "has_data": True}
RUNNING = {**RESTORED, "control_plane": True, "endpoint_responds": True}
SURVIVOR = {"has_data": True, "etcd": SERVED}


def host(*members: str, **given: Any) -> Host:
    names = ["cp1", "cp2", "w1", *members]
    variables = {
        "inventory_hostname": "cp1", "ansible_play_hosts": names, "ansible_check_mode": False,
        "groups": {"control_plane": names[:2], "workers": ["w1"], "etcd": list(members)},
        "hostvars": {name: {"ansible_host": f"10.0.0.{at}", **given} for at, name in enumerate(names, 1)},
        "kubeops_cluster_name": "prod", "kubeops_confirm": "prod", "kubeops_snapshot": "newest",
        "kubeops_version": "1.34.3", "kubeops_endpoint": "api", "kubeops_api_port": 6443,
        "kubeops_cgroup_driver": "systemd", "kubeops_encryption_at_rest": False,
        "rebuild_cluster_retired_keys": False,
    }  # fmt: skip
    return Host({**variables, **given})


def later(**traits: list[str]) -> dict[str, Any]:
    return {"snapshot": "b.db" if traits else "", "traits": traits}


def decide(seen: dict[str, Any], traits: dict[str, list[str]] | None = None, **given: Any) -> dict[str, Any]:
    here = host(*(name for name in seen if name.startswith("e")), **given)
    observed = {name: {"observed": {**EMPTY, **seen.get(name, {})}} for name in here["ansible_play_hosts"]}
    return plan.decide(here, backup=BACKUP, later=later(**traits or {}), observed=observed)


@pytest.mark.parametrize(
    ("seen", "first", "members"),
    [
        ({"w1": {"joined": True, "kubernetes_cas": ["next", "ca"]}}, "cp1", ["cp1"]),
        ({"cp1": {"mark": "other"}}, "cp1", ["cp1"]),
        ({"cp2": {**RESTORED, "unfinished": "init"}}, "cp2", ["cp2"]),
        ({"cp1": RUNNING, "cp2": {**RESTORED, "unfinished": "join"}}, "", []),
        ({"e1": RESTORED, "e2": {}}, "cp1", ["e1", "e2"]),
        ({"e1": RESTORED, "cp1": {**RUNNING, "unfinished": "init"}}, "cp1", []),
        ({"e1": SURVIVOR, "e2": SURVIVOR}, "cp1", []),
    ],
)
def test_what_is_left_to_do(seen: dict[str, Any], first: str, members: list[str]) -> None:
    decided = decide(seen)
    assert (decided["first"], decided["members"]) == (first, members)


def test_a_surviving_etcd_is_not_marked_for_a_restore() -> None:
    assert decide({"e1": SURVIVOR})["marked"] == ["cp1", "cp2"]


@pytest.mark.parametrize(
    ("seen", "message"),
    [
        ({"cp2": {"has_data": True}}, "cp2 is not empty"),
        ({"cp2": {"joined": True}}, "cp2 is not empty"),
        ({"w1": {"control_plane": True}}, "w1 is not empty"),
        ({"w1": {"endpoint_responds": True}}, "responds at the endpoint"),
        ({"cp1": RUNNING, "cp2": {"responding": ["old2"]}}, "old2 responds"),
        ({"cp1": {**RUNNING, "mark": "other"}}, "other_rebuild"),
        ({"w1": {"kubernetes_cas": ["other"]}}, "not trusted by w1"),
        ({"e1": SURVIVOR, "e2": {}}, "e2 is down"),
        ({"e1": {**SURVIVOR, "etcd": {**SERVED, "encryption_keys": ["two"]}}}, "newer encryption keys"),
        ({"e1": {**SURVIVOR, "etcd": {**SERVED, "kubernetes_cas": []}}}, "another CA"),
    ],
)
def test_refused_hosts(seen: dict[str, Any], message: str) -> None:
    with pytest.raises(Refusal, match=message):
        decide(seen)


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"kubeops_confirm": ""}, "kubeops_confirm is"),
        ({"ansible_play_hosts": ["cp1"]}, "cp2 failed"),
        ({"kubeops_cluster_name": "test", "kubeops_confirm": "test"}, "it is from prod"),
        ({"kubeops_version": "v1.35.0"}, "Seen: kubeops_version is 1.35.0, but the backup has 1.34.3. Fix"),
        ({"kubeops_version": "1.34.9"}, "Run with -e kubeops_version=1.34.3"),
        ({"kubeops_endpoint": ""}, "is 10.0.0.1:6443, but the backup has api:6443"),
        ({"kubeops_pod_subnet": "10.1.0.0/16"}, "kubeops_pod_subnet is.*Reinstall the workers"),
        ({"kubeops_cni": "calico"}, "kubeops_cni is calico, but the backup has flannel.*run migrate_cluster again"),
    ],
)
def test_refused_inventories(given: dict[str, Any], message: str) -> None:
    def check() -> None:
        plan.request(host(**given))
        plan.inventory(host(**given), backup=BACKUP, later=later())

    with pytest.raises(Refusal, match=message):
        check()


def test_a_backup_from_the_middle_of_a_migration_is_refused() -> None:
    with pytest.raises(Refusal, match="in the middle of a migration"):
        plan.inventory(host(), backup={**BACKUP, "migrating": True})


def test_addresses_that_other_machines_have_now_are_not_probed() -> None:
    asked = options.observation(host(rebuild_cluster_reused_addresses="10.0.1.3"), backup=BACKUP)
    assert {peer["host"] for peer in asked["old"]} == {"old2"}


def test_a_private_or_mistyped_key_is_no_recipient() -> None:
    valid = bech32.encoded("age", bytes(range(32)))
    timer = dict.fromkeys(("etcd_backup_timer", "etcd_backup_timer_interval", "etcd_backup_timer_delay"), "")
    recipients = [valid, "AGE-SECRET-KEY-1QQ", valid.replace("q", "p", 1)]
    with pytest.raises(Refusal, match="entry 2, 3 is not") as refused:
        etcd_backup.refuse(Host({**timer, "etcd_backup_recipients": recipients}))
    assert "1QQ" not in str(refused.value)


def test_the_advice_for_upgraded_workers_includes_windows() -> None:
    here = host(kubeops_version="1.35.0", groups={"control_plane": ["cp1"], "windows_workers": ["win1"]})
    with pytest.raises(Refusal, match="--limit '!workers:!windows_workers'"):
        plan.inventory(here, backup=BACKUP, later=later())


@pytest.mark.parametrize(
    ("seen", "traits", "message"),
    [
        ({}, {"sa": ["new"]}, f"b.db has a newer service account key. Fix: {TWO_STEPS}"),
        ({}, {"ca": ["new"], "encryption": ["two"]}, "newer cluster CA, encryption key"),
        ({"w1": {"token_signers": {"old": 1, "new": 2}}}, {"sa": ["old"]}, "on w1.*Fix: use a backup from after"),
    ],
)
def test_retired_keys_return_only_on_request(seen: dict[str, Any], traits: dict[str, Any], message: str) -> None:
    with pytest.raises(Refusal, match=f"retired_keys.*{message}"):
        decide(seen, traits)
    assert "trust retired keys again" in str(decide(seen, traits, rebuild_cluster_retired_keys="true")["changes"])
    assert decide({**seen, "cp1": RUNNING}, traits)["first"] == ""


@pytest.mark.parametrize(
    ("signers", "traits"),
    [({"older": 1, "old": 2}, {}), ({}, {"sa": ["old", "new"]}), ({}, {"encryption": [], "etcd-ca": ["any"]})],
)
def test_keys_that_are_not_retired(signers: dict[str, int], traits: dict[str, Any]) -> None:
    assert "retired" not in str(decide({"w1": {"token_signers": signers}}, traits))


def test_the_backup_with_the_workers_ca_is_named() -> None:
    with pytest.raises(Refusal, match=f"another_cluster.*{TWO_STEPS}"):
        decide({"w1": {"kubernetes_cas": ["new"]}}, {"ca": ["new"]}, rebuild_cluster_retired_keys=True)


@pytest.mark.parametrize(
    ("given", "traits", "playbook"),
    [
        ({"kubeops_version": "1.35.0"}, {"version": ["v1.35.0"]}, "upgrade_cluster"),
        ({"kubeops_endpoint": "new"}, {"endpoint": ["new:6443"]}, "move_endpoint"),
        ({"kubeops_encryption_at_rest": True}, {"encryption": ["one"]}, "encrypt_secrets"),
    ],
)
def test_settings_that_changed_after_the_backup(given: dict[str, Any], traits: dict[str, Any], playbook: str) -> None:
    for newest, fix in ((later(**traits), TWO_STEPS), (later(version=["v1.34.3"]), f"{playbook} afterwards")):
        with pytest.raises(Refusal, match=f"other_settings.*{fix}"):
            plan.inventory(host(**given), backup={**BACKUP, "encryption_keys": []}, later=newest)


def test_a_machine_without_the_inherited_proxy_is_named() -> None:
    __, warning = decide({"cp1": {"proxy_variables": ["https_proxy"]}})["shown"]
    assert "had https_proxy, which /etc/environment on cp2 lacks" in warning


@pytest.mark.parametrize(("joined", "patched"), [(True, []), (False, ["/api/v1/nodes/w1/status"])])
def test_only_the_node_of_an_empty_worker_is_marked_as_not_ready(joined: bool, patched: list[str]) -> None:
    api = Mock()
    api.items.return_value = [{"metadata": {"name": "w1"}, "spec": {}}]
    first_node.forget_old_nodes(api, decide({"w1": {"joined": joined}})["empty_workers"])
    assert [call.args[0] for call in api.patch.call_args_list] == patched
    api.delete.assert_not_called()
