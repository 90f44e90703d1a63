# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables that a run would ignore are refused or reported, and those that it reads are not."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible import context
from ansible.parsing.dataloader import DataLoader
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import extra_vars, playbook_inputs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.playbooks import BY_NAME
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import RESULTS
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory.rules_names import Given, check
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import playbook_run

from tools import paths


@pytest.mark.parametrize(
    ("playbook", "name", "level", "rule", "fix"),
    [
        ("renew_certificates", "renew_certificates_force", "error", "unknown", "renew_certificates_select=all"),
        ("backup_etcd", "etcd_backup_retension", "error", "unknown", "etcd_backup_retention?"),
        ("backup_etcd", "etcd_backup_dir", "error", "unknown", "etcd_backup_directory?"),
        ("backup_etcd", "backup_etcd_schedule", "error", "unknown", "etcd_backup_schedule?"),
        ("patch_nodes", "patch_nodes_drain_timeout", "error", "unknown", "upgrade_cluster_drain_timeout?"),
        ("upgrade_cluster", "upgrade_cluster_version", "error", "unknown", "kubeops_version?"),
        ("remove_node", "remove_node_force", "error", "unknown", "remove_node_evict_unmanaged"),
        ("build_bundle", "bundle_arch", "error", "unknown", "bundle_archs?"),
        ("create_cluster", "control_plane_kubeconfig_dst", "error", "unknown", "control_plane_kubeconfig_dest?"),
        ("create_cluster", "etcd_deployment_type", "warning", "unknown", "remove it"),
        ("backup_etcd", "renew_certificates_force", "warning", "unknown", "remove it"),
        ("renew_certificates", "renew_certificate_select", "error", "unknown", "renew_certificates_select?"),
        ("remove_node", "kubeops_confrim", "error", "unknown", "kubeops_confirm?"),
        ("reset_cluster", "confirm", "warning", "unknown", "kubeops_confirm?"),
        ("restore_objects", "kubeops_namespace", "error", "unknown", "restore_objects_namespaces?"),
        ("restore_objects", "restore_object_dest", "error", "unknown", "restore_objects_dest?"),
        ("rotate_ca", "kubeops_until", "error", "unknown", "rotate_ca_until?"),
        ("check_cluster", "kubeops_fail_on", "warning", "unknown", "check_cluster_fail_on?"),
        ("upgrade_cluster", "kubeops_verison", "error", "unknown", "kubeops_version?"),
        ("upgrade_cluster", "kubeop_version", "error", "unknown", "kubeops_version?"),
        ("upgrade_cluster", "KUBEOPS_VERSION", "error", "unknown", "kubeops_version?"),
        ("upgrade_cluster", "kubeops_mode", "error", "unknown", "upgrade_cluster_mode?"),
        ("reset_cluster", "node", "error", "unused", "reset_node"),
        ("stop_cluster", "kubeops_nodes", "error", "unused", "drain"),
        ("upgrade_cluster", "kube_version", "warning", "unknown", "kubeops_version?"),
        ("upgrade_cluster", "upgrade_canary", "warning", "unknown", "upgrade_cluster_canary?"),
        ("patch_nodes", "patch_only", "warning", "unknown", "patch_nodes_only?"),
        ("backup_etcd", "k3s_etcd_backup_schedule", "warning", "unknown", "etcd_backup_schedule?"),
        ("restore_objects", "restore_namespaces", "warning", "unknown", "restore_objects_namespaces?"),
        ("restore_objects", "label", "warning", "unknown", "restore_objects_labels?"),
        ("upgrade_cluster", "kubeops_canary", "error", "unknown", "upgrade_cluster_canary?"),
        ("rebuild_cluster", "kubeops_keys_archive", "error", "unknown", "rebuild_cluster_keys_archive?"),
        ("restore_etcd", "kubeops_key", "warning", "unknown", "kubeops_backup_key?"),
        ("drill_restore", "kubeops_drill_host", "warning", "unknown", "mean node?"),
        ("drill_restore", "kubeops_target", "warning", "unknown", "drill_restore_target?"),
        ("drill_restore", "kubeops_machine", "warning", "unknown", "one of node, kubeops_snapshot"),
        ("repair_cluster", "kubeops_node", "error", "unused", "-e node=HOST"),
        ("remove_node", "nodes", "warning", "unknown", "-e node=HOST"),
        ("patch_nodes", "upgrade_cluster_mode", "warning", "unused", "remove it"),
        ("patch_nodes", "kubeops_version", "warning", "unused", "remove it"),
        ("patch_nodes", "upgrade_cluster_reboot", "warning", "unused", "patch_nodes_only=reboots"),
        ("patch_nodes", "node", "warning", "unused", "--limit"),
        ("backup_etcd", "kubeops_backup_key", "warning", "unused", "etcd_backup_recipients=PUBLIC_KEY"),
        ("check_certificates", "kubeops_metrics", "warning", "unused", "check_certificates_metric_directory="),
        ("restore_etcd", "restore_etcd_snapshot", "error", "unknown", "kubeops_snapshot?"),
        ("restore_objects", "rebuild_cluster_identity_file", "error", "unknown", "to kubeops_backup_key"),
        ("rescue_etcd", "kubeops_snapshot", "warning", "unused", "remove it"),
        ("backup_etcd", "etcd_restore_snapshot", "warning", "unused", "remove it"),
        ("create_cluster", "kubeops_extra_addons", "warning", "unused", "remove it"),
    ],
)
def test_extra_variable(playbook: str, name: str, level: str, rule: str, fix: str) -> None:
    (found,) = check(Given([playbook], [name]))
    assert (found.variable, found.level, found.rule) == (name, level, f"variables.{rule}")
    assert fix in found.fix


@pytest.mark.parametrize(
    ("playbook", "fix"),
    [
        ("patch_nodes", "--limit HOST"),
        ("upgrade_cluster", "--limit HOST"),
        ("renew_certificates", "--limit HOST"),
        ("restore_etcd", "rescue_etcd"),
        ("rebuild_cluster", "replace_control_plane"),
    ],
)
def test_a_node_on_the_command_line_does_not_start_a_run_on_all_nodes(playbook: str, fix: str) -> None:
    (found,) = check(Given([playbook], ["node"], typed=["node"]))
    assert found.level == "error" and fix in found.fix
    assert [one.level for one in check(Given([playbook], ["node"]))] == ["warning"]
    assert [one.level for one in check(Given([playbook], ["node"], typed=["node"], limited=True))] == ["warning"]


@pytest.mark.parametrize(
    ("playbook", "name", "fix"),
    [
        ("backup_etcd", "kubeops_backup_key", "etcd_backup_recipients=PUBLIC_KEY"),
        ("backup_etcd", "kubeops_snapshot", "etcd_backup_controller_directory="),
        ("rescue_etcd", "kubeops_snapshot", "restore_etcd"),
        ("rescue_etcd", "etcd_restore_snapshot", "restore_etcd"),
        ("restore_etcd", "etcd_fetch_snapshot", "kubeops_snapshot"),
        ("create_cluster", "kubeops_snapshot", "rebuild_cluster"),
        ("encrypt_secrets", "kubeops_encryption_config", "remove it"),
    ],
)
def test_a_change_does_not_ignore_a_snapshot_or_key_on_the_command_line(playbook: str, name: str, fix: str) -> None:
    (found,) = check(Given([playbook], [name], typed=[name]))
    assert found.level == "error" and fix in found.fix
    assert [one.level for one in check(Given([playbook], [name]))] == ["warning"]


@pytest.mark.parametrize(
    ("given", "levels"),
    [
        (Given(["upgrade_cluster"], [*RESULTS, "awx_job_id", "ansible_user", "ticket"]), []),
        (Given(["patch_nodes"], ["upgrade_cluster_drain_timeout", "kubeops_confirm"]), []),
        (Given(["add_nodes"], ["bastion_host"]), []),
        (Given(["restore_etcd"], ["kubeops_snapshot"], typed=["kubeops_snapshot"]), []),
        (Given(["backup_etcd"], ["etcd_restore_snapshot"], typed=["etcd_restore_snapshot"]), ["warning"]),
        (Given(["list_backups"], ["kubeops_backup_key"], typed=["kubeops_backup_key"]), ["warning"]),
        (Given(["backup_etcd", "drill_restore"], ["kubeops_backup_key"], typed=["kubeops_backup_key"]), []),
        (Given(["backup_etcd"], ["etcd_backup_bucket"], referenced=["etcd_backup_bucket"]), []),
        (Given(["backup_etcd"], ["etcd_backup_bucket", "node"], alone=False), ["warning"]),
        (Given(["backup_etcd", "check_certificates"], ["check_certificates_format"]), []),
        (Given(["backup_etcd"], inventory=["etcd_backup_retension"]), ["warning"]),
        (Given(["backup_etcd"], inventory=["upgrade_cluster_reboot", "upgrade_cluster_rebot"]), []),
        (Given(["create_cluster"], inventory=["etcd_deployment_type", "worker_count", "kube_version"]), []),
        (Given(["create_cluster"], inventory=["etcd_datadir"]), ["warning"]),
    ],
)
def test_shared_files_and_workflows_keep_working(given: Given, levels: list[str]) -> None:
    assert [finding.level for finding in check(given)] == levels


@pytest.mark.parametrize("name", ["kubeops_report", "kubeops_output_directory", "kubeops_environment"])
def test_what_every_playbook_reads(name: str) -> None:
    assert [playbook for playbook in BY_NAME if list(check(Given([playbook], [name])))] == []


def test_every_option_of_every_role_is_known() -> None:
    options = {name for role in playbook_inputs.roles() for name in extra_vars.role_options(extra_vars.ROLES / role)}
    assert len(options) > 300
    assert options - playbook_inputs.known() == set()


def test_the_commands_in_the_manual_are_accepted() -> None:
    patterns = ("README.md", "docs/*.md", "docs/details/*.md", "playbooks/*.yml")
    pages = [page for pattern in patterns for page in paths.ROOT.glob(pattern)]
    text = "\n".join(page.read_text() for page in pages).replace("\\\n", " ")
    commands = re.findall(r"ansible-playbook .*?kubeops\.cluster\.([a-z]\w+)([^`\n]*)", text)
    assert len(commands) > 50
    runs = [Given([playbook], re.findall(r"-e '?(\w+)=", rest)) for playbook, rest in commands]
    assert [(run.playbooks, finding.variable) for run in runs for finding in check(run)] == []


@pytest.mark.parametrize(
    ("own", "expected"),
    [
        ("- ansible.builtin.import_playbook: kubeops.cluster.backup_etcd\n", (["backup_etcd"], True)),
        ("- import_playbook: kubeops.cluster.backup_etcd\n- hosts: all\n", (["backup_etcd"], False)),
        ("- import_playbook: other.yml\n", ([], False)),
    ],
)
def test_playbooks_that_a_user_imports(
    own: str, expected: tuple[list[str], bool], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "site.yml").write_text(own)
    monkeypatch.setattr(context, "CLIARGS", {"args": [str(tmp_path / "site.yml")]})
    assert playbook_run.playbooks(DataLoader()) == expected


@pytest.mark.parametrize(
    "given",
    [
        Given(["restore_objects"], ["kubeops_namespace", "restore_objects_namespaces"]),
        Given(["restore_objects"], ["kubeops_namespace"], alone=False),
        Given(["restore_objects"], inventory=["kubeops_namespace"]),
        Given(["rescue_etcd"], ["kubeops_bastion_host"]),
        Given(["restore_etcd"], ["etcd_restore_snapshot", "kubeops_snapshot_dir"]),
        Given(["remove_node", "reset_cluster"], ["node", "kubeops_hosts"]),
    ],
)
def test_a_misspelled_input_is_not_refused_if_it_may_have_another_purpose(given: Given) -> None:
    assert [finding.level for finding in check(given)] == ["warning"]


@pytest.mark.parametrize(
    ("name", "meant"),
    [
        ("control_plane_pod_subnet", "pod_subnet"), ("cni_pod_subnet", "pod_subnet"), ("cni_plugin", "cni"),
        ("container_runtime_name", "container_runtime"), ("container_runtime_version", "container_runtime_version"),
        ("container_runtime_handlers", "node_runtimes"), ("addons_wanted", "extra_addons"),
        ("load_balancer_type", "load_balancer"), ("kubernetes_packages_source", "package_source"),
        ("etcd_restore_decryption_file", "backup_key"), ("drill_restore_encryption_file", "encryption_config"),
    ],
)  # fmt: skip
def test_a_setting_under_the_prefix_of_a_role_is_refused(name: str, meant: str) -> None:
    (found,) = check(Given(["create_cluster"], inventory=[name], alone=False))
    assert (found.level, found.fix) == ("error", f"rename it to kubeops_{meant}")


def test_a_cluster_name_for_backups_is_refused() -> None:
    (found,) = check(Given(["create_cluster"], inventory=["upgrade_cluster_name", "etcd_cluster_name"], alone=False))
    assert (found.level, found.fix) == ("error", "rename it to etcd_backup_cluster_name")


def test_variables_of_users_with_the_prefix_of_a_role_are_not() -> None:
    names = ["worker_count", "worker_name", "cni_version", "etcd_version", "control_plane_endpoint"]
    assert not [*check(Given(["create_cluster"], inventory=names, referenced=["control_plane_endpoint"]))]
