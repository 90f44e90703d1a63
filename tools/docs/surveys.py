# SPDX-License-Identifier: GPL-3.0-or-later
"""Surveys for job templates of AWX: a playbook's declared inputs, and the variables that its refusals advise."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any

from tools import collection_data, roles
from tools.docs import markdown

TYPES = {"int": "integer", "float": "float", "list": "textarea", "dict": "textarea"}
FORMS = {"list": "Commas or lines between several.", "dict": "One key=value on each line, or JSON."}
MARKUP = re.compile(r"[`*\\]")
DECLARED = collection_data.playbooks().values()
CREATING = tuple(one.name for one in DECLARED if one.creates_nodes and one.name != "rebuild_cluster")
UPGRADING = ("plan_upgrade", "upgrade_cluster")  # the upgrade workflow shows the survey of plan_upgrade
FETCHING = ("drill_restore", "list_backups", "rebuild_cluster", "restore_etcd", "restore_objects")
# What refusals and guides advise for a single run. tests/unit/tools/test_survey_advice.py finds what is missing.
ADVISED: dict[tuple[str, ...], tuple[str, ...]] = {
    ("restore_etcd",): (
        "etcd_restore_other_cluster", "etcd_restore_without_hash", "etcd_restore_encryption_keys",
        "etcd_restore_certificates",
    ),
    ("rescue_etcd",): ("etcd_rescue_ignore", "etcd_rescue_directory"),
    ("rescue_etcd", "restore_etcd"): ("etcd_restore_timeout", "etcd_aftermath_clear"),
    ("rebuild_cluster",): (
        "rebuild_cluster_without_hash", "rebuild_cluster_reused_addresses", "rebuild_cluster_decryption_file",
        "rebuild_cluster_retired_keys",
    ),
    FETCHING: ("etcd_fetch_directory", "etcd_fetch_key_file", "etcd_fetch_ca_file"),
    CREATING: ("kubeops_on_partial", "kubeops_confirm", "kubeops_kubelet_drain", "kubeops_manual_settings"),
    ("create_cluster",): (
        "etcd_new_cluster", "etcd_replace", "container_runtime_adopt", "container_runtime_allow_version_change",
        "kubernetes_packages_allow_version_change", "kubeops_container_runtime_version", "kubeops_etcd_extra_args",
    ),
    (*CREATING, "rebuild_cluster"): ("preflight_ignore", "kubeops_ignore_preflight", "cni_force_conflicts"),
    ("remove_node", "replace_control_plane"): (
        "remove_node_single_control_plane", "remove_node_abandon_local_volumes", "remove_node_delete_empty_dir",
        "remove_node_evict_unmanaged", "remove_node_drain_timeout", "remove_node_wait_for", "remove_node_wait_timeout",
    ),
    UPGRADING: (
        "upgrade_cluster_mode", "upgrade_cluster_unpin_etcd", "upgrade_cluster_etcd", "upgrade_cluster_hops",
        "upgrade_cluster_runtime", "upgrade_cluster_manifests_timeout", "plan_upgrade_workers",
    ),
    (*UPGRADING, "rehearse_upgrade"): ("kubeops_package_source", "plan_upgrade_available", "plan_upgrade_release_data"),
    (*UPGRADING, "patch_nodes", "rehearse_upgrade"): ("plan_upgrade_skip",),
    (*UPGRADING, "patch_nodes", "create_cluster"): (
        "upgrade_cluster_delete_empty_dir", "upgrade_cluster_evict_unmanaged", "upgrade_cluster_drain_timeout",
        "upgrade_cluster_wait_for", "upgrade_cluster_wait_timeout",
    ),
    (*UPGRADING, "patch_nodes"): (
        "upgrade_cluster_drain", "upgrade_cluster_max_fail", "upgrade_cluster_max_unavailable",
        "upgrade_cluster_error_budget", "upgrade_cluster_url_budget", "upgrade_cluster_not_before",
        "upgrade_cluster_not_after", "upgrade_cluster_time_zone",
    ),
    ("adopt_cluster",): ("adopt_cluster_source",),
    ("backup_etcd",): ("etcd_backup_timer",),
    ("check_certificates", "check_cluster"): ("kubeops_report",),
    ("check_fleet",): ("check_fleet_columns", "check_fleet_end_of_life", "check_fleet_results", "check_fleet_timeout"),
    ("diagnose_cluster",): ("diagnose_cluster_archive",),
    ("drill_node_failure",): ("drill_node_failure_toleration",),
    ("drill_restore",): ("drill_restore_directory", "drill_restore_memory", "drill_restore_target"),
    ("external_ca",): ("external_ca_names",),
    ("install_addons",): ("addons_force_conflicts", "addons_timeout"),
    ("issue_kubeconfig",): ("issue_kubeconfig_dest",),
    ("recover_certificates", "renew_certificates"): ("kubelet_client_server",),
    ("rehearse_upgrade",): ("rehearse_upgrade_memory",),
    ("renew_certificates",): (
        "renew_certificates_api_required", "renew_certificates_before",
        "renew_certificates_names", "renew_certificates_restore", "renew_certificates_timer_interval",
        "renew_certificates_valid_for",
    ),
    ("restore_objects",): ("restore_objects_other_cluster", "restore_objects_memory"),
    ("rotate_ca",): (
        "rotate_ca_ca_valid_for", "rotate_ca_ends_within", "rotate_ca_error_budget", "rotate_ca_restart_at_once",
        "rotate_ca_restart_workloads",
    ),
}  # fmt: skip
# One person must not turn scheduled backups off.
CHOICES = {"etcd_backup_timer": ["present"]}
SIGNED_PLAN = ("kubeops_plan_file", "kubeops_approved_plan")


@cache
def options() -> Mapping[str, Mapping[str, Any]]:
    """Every variable that a person may set, in the words of argument specs."""
    tables = (*collection_data.playbook_variables(), *collection_data.variables())
    found = {variable.name: vars(variable) for variable in tables}
    for role in roles.all_roles():
        for entry in role.load("meta/argument_specs.yml").get("argument_specs", {}).values():
            found.update({name: {**option, "role": role.name} for name, option in (entry.get("options") or {}).items()})
    return found


def asked(playbook: Any) -> list[str]:
    """The declared inputs first, then what is needed only after a refusal."""
    names = list(playbook.inputs)
    if playbook.approval not in ("never", "unsupported"):
        names += SIGNED_PLAN
    names += [name for playbooks, advised in ADVISED.items() if playbook.name in playbooks for name in advised]
    return list(dict.fromkeys(names))


def question(name: str, needed: bool) -> dict[str, Any]:
    """As AWX stores it. A default would be an answer that nobody gave, and override the inventory."""
    option = options()[name]
    kind, choices = option.get("type", "str"), [str(choice) for choice in option.get("choices") or ()]
    choices = ["true", "false"] if kind == "bool" else CHOICES.get(name, choices)
    text = MARKUP.sub("", markdown.cell(option["description"]))
    form = "A list in JSON." if option.get("elements") == "dict" else FORMS.get(kind, "")
    secret = option.get("secret") and kind != "list"  # a survey's list has only names
    return {
        "type": "multiplechoice" if choices else "password" if secret else TYPES.get(kind, "text"),
        "question_name": name,  # as refusals and guides spell it
        "question_description": f"{text} {form}".strip(),
        "variable": name,
        "required": needed,
        **({"choices": choices} if choices else {}),
    }


def questions(playbook: str) -> Iterator[dict[str, Any]]:
    """The survey of a playbook."""
    declared = collection_data.playbooks()[playbook]
    for name in asked(declared):
        yield question(name, name in declared.required)
