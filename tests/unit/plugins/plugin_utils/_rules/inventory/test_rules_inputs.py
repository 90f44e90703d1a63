# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import json
import shlex

import pytest
from ansible import context
from ansible.parsing.splitter import parse_kv
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import Finding
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import extra_vars
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.playbooks import BY_NAME
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules_inputs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory.rules_names import Given


def split(monkeypatch: pytest.MonkeyPatch, *options: str) -> list[Finding]:
    monkeypatch.setattr(context, "CLIARGS", {"extra_vars": options})
    return list(rules_inputs.split_values(extra_vars.typed_words()))


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("kubeops_snapshot", "before:2026-11-21 16:30"),
        ("etcd_restore_snapshot", "/srv/old backups/etcd.db"),
        ("rotate_ca_made_before", "2026-11-21 16:30 +01:00"),
        ("node", "w1, w2"),
        ("restore_objects_labels", "app=shop, tier=db"),
        ("restore_objects_labels", "app=shop tier=db"),
        ("restore_objects_labels", "app tier!=db"),
        ("restore_objects_query", "metadata.name == 'a'"),
    ],
)
def test_the_fix_passes_the_whole_value(monkeypatch: pytest.MonkeyPatch, name: str, value: str) -> None:
    option = f"kubeops_confirm=a {name}={value} ansible_user=b"
    assert parse_kv(option)[name] != value
    (found,) = split(monkeypatch, option, "other=1")
    assert json.loads(shlex.split(found.fix)[-1]) == {name: value}


@pytest.mark.parametrize(
    "option", ["ansible_password=my s3cret", "kubeops_backup_key=my s3cret", "s3cret.yml", "a = s3cret", r"a\=s3cret"]
)
def test_other_words_are_refused_but_not_shown(monkeypatch: pytest.MonkeyPatch, option: str) -> None:
    (found,) = split(monkeypatch, option)
    assert found.level == "error" and "s3cret" not in repr(found)


def test_complete_values_pass(monkeypatch: pytest.MonkeyPatch) -> None:
    options = ("", " node=w1  ticket=7\n", "a='b c'", "a={{ b | c }}", "@my vars.yml", '{"a": "b c"}')
    assert split(monkeypatch, *options, "restore_objects_labels=a=b kubeops_confirm=c") == []


@pytest.mark.parametrize(
    ("values", "from_inventory", "rule"),
    [
        ({"kubeops_snapshot": "newest"}, ["kubeops_snapshot"], "one_run"),
        ({"kubeops_backup_key": "/a"}, ["kubeops_backup_key"], ""),
        ({"kubeops_backup_key": "AGE-SECRET-KEY-s3cret"}, [], "key"),
        ({"kubeops_snapshot": "AGE-SECRET-KEY-s3cret"}, [], "key"),
        ({"kubeops_encryption_config": '{"secret": "s3cret"}'}, [], "key"),
        ({"node": "a", "drill_restore_host": "b"}, [], "conflict"),
        ({"node": "hypervisor1", "drill_restore_host": "b"}, ["node"], ""),
    ],
)
def test_shared_names(values: dict[str, str], from_inventory: list[str], rule: str) -> None:
    found = list(rules_inputs.shared_names(BY_NAME["drill_restore"], values, from_inventory))
    assert [one.rule for one in found] == ([f"variables.{rule}"] if rule else [])
    assert "s3cret" not in repr(found)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("dry_run", "true"),
        ("DRY_RUN", 1),
        ("dry-run", "server"),
        ("dryrun", "yes"),
        ("check", True),
        ("check_mode", "on"),
        ("ansible_check_mode", "true"),
        ("kubeops_plan_only", "y"),
        ("etcd_restore_dry_run", "true"),
        ("restore_etcd_check", "true"),
        ("test", True),
        ("apply", False),
        ("action", "plan"),
        ("run_mode", "Preview only"),
    ],
)
def test_a_variable_cannot_start_a_dry_run(name: str, value: object) -> None:
    given = Given(["list_backups", "restore_etcd"], referenced=["ansible_check_mode"])
    (found,) = rules_inputs.dry_run_switches(given, {name: value, "kubeops_confirm": "a"})
    assert (found.variable, found.level) == (name, "error")
    assert "restore_etcd would change" in found.message and "--check" in found.fix


@pytest.mark.parametrize(
    ("given", "values"),
    [
        (Given(["reset_cluster"]), {"dry_run": False, "check": "No", "noop": "0", "dryrun": None, "preview": ""}),
        (Given(["reset_cluster"]), {"helm_dry_run": True, "health_check": True, "ansible_host_key_checking": True}),
        (Given(["reset_cluster"]), {"action": "apply", "apply": True, "plan": "large", "test": "smoke", "env": "test"}),
        (Given(["reset_cluster"]), {"skip_dry_run": True, "dry_run_job_id": 7, "node": "preview", "mode": "0644"}),
        (Given(["reset_cluster"], referenced=["dry_run"]), {"dry_run": True}),
        (Given(["reset_cluster"], alone=False), {"dry_run": True}),
        (Given(["check_cluster"]), {"dry_run": True}),
    ],
)
def test_a_switch_that_is_off_or_has_a_purpose_is_accepted(given: Given, values: dict[str, object]) -> None:
    assert list(rules_inputs.dry_run_switches(given, values)) == []


@pytest.mark.parametrize(
    ("playbook", "name", "levels"),
    [
        ("rotate_ca", "rotate_ca_error_budget", ["error"]),
        ("patch_nodes", "upgrade_cluster_error_budget", ["error"]),
        ("upgrade_cluster", "upgrade_cluster_snapshot_prove", ["warning"]),
        ("install_addons", "addons_image_digests", ["warning"]),
        ("upgrade_cluster", "upgrade_cluster_bin_dir", ["warning"]),
        ("plan_upgrade", "upgrade_cluster_error_budget", ["warning"]),
        ("repair_cluster", "etcd_backup_prove", ["warning"]),
        ("backup_etcd", "rotate_ca_error_budget", []),
        ("patch_nodes", "upgrade_cluster_snapshot_prove", []),
        ("upgrade_cluster", "upgrade_cluster_wait_for", []),
        ("backup_etcd", "etcd_backup_controller_directory", ["warning"]),
        ("create_cluster", "etcd_of_another_tool", []),
    ],
)
def test_a_null_role_variable(playbook: str, name: str, levels: list[str]) -> None:
    found = rules_inputs.null_value(Given([playbook]), name, extra_vars.role_option(name), ["cp1"])
    assert [one.level for one in found] == levels
