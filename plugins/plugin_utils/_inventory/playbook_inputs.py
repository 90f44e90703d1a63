# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of the collection's variables exist, and which of them a playbook reads.

The sources are the declarations and the roles' argument specs. If in doubt, a variable counts as read.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from . import playbook_variables, schema
from .playbooks import BACKUP, BY_NAME, JSON, METRICS

ROOT = Path(__file__).parents[3]
PLAYBOOKS, ROLES = ROOT / "playbooks", ROOT / "roles"
# Prefixes of the variables that describe the cluster. Any playbook may read them.
SETTINGS = (
    "kubeops", "cluster_verify", "cni", "container_runtime", "control_plane", "etcd", "etcd_backup", "kubelet_serving",
    "kubernetes_packages", "load_balancer", "node_prep", "preflight", "windows_worker", "worker",
)  # fmt: skip
# Read only by the playbooks that have them as inputs.
ONLY_AS_INPUT = (*BACKUP, JSON, METRICS, "kubeops_extra_addons", "etcd_fetch_snapshot")
# Variables that only the role of their prefix and this role read.
BORROWED = {
    "control_plane": (
        "kubeops_audit_policy", "kubeops_cluster_signing_duration", "kubeops_controller_manager_extra_args",
        "kubeops_feature_gates", "kubeops_kube_proxy_config", "kubeops_kubelet_config", "kubeops_on_partial",
        "kubeops_pod_security", "kubeops_scheduler_extra_args", "upgrade_cluster_delete_empty_dir",
        "upgrade_cluster_drain_timeout", "upgrade_cluster_evict_unmanaged", "upgrade_cluster_wait_for",
        "upgrade_cluster_wait_timeout",
    ),
    "migrate_cluster": ("kubeops_controller_manager_extra_args", "kubeops_kubelet_config"),
    "rebuild_cluster": ("etcd_restore_bin_dir",),
    "reset_node": ("check_certificates_metric_directory",),
    "rotate_ca": ("renew_certificates_kubeconfig_dest", "renew_certificates_kubeconfigs"),
    "stop_cluster": ("upgrade_cluster_wait_for",),
}  # fmt: skip
# Other terms for parts of our variable names.
OTHER_WORDS = {
    "pods_?": "pod_",
    "services_?": "service_",
    "cidrs?$|network$|addresses$": "subnet",
    "control_plane_endpoint|api_endpoint|apiserver_endpoint": "endpoint",
    "network_plugin": "cni",
    "container_manager": "container_runtime",
    "(decryption|identity)_file": "backup_key",
    "encryption_file": "encryption_config",
    "workers_at_once": "at_once",
    "handlers": "node_runtimes",
}
# After the name of a role, these words stand for its main setting.
MAIN_SETTING = ("name", "plugin", "type", "wanted")


@cache
def roles() -> frozenset[str]:
    """Names of the collection's roles."""
    return frozenset(path.name for path in ROLES.iterdir() if not path.name.startswith("_"))


@cache
def prefix_of(name: str) -> str:
    """The role or playbook whose name the variable starts with, kubeops, or "". etcd_backup_x is not of etcd."""
    prefixes = (*SETTINGS, *roles(), *(prefix for playbook in BY_NAME.values() for prefix in playbook.prefixes))
    return max((prefix for prefix in prefixes if name.startswith(f"{prefix}_")), key=len, default="")


@cache
def role_variables(role: str) -> frozenset[str]:
    """The variables that users can set for a role. Every run reads all roles, and Ansible's loader is much slower."""
    path = ROLES / role / "meta" / "argument_specs.yml"
    if not path.is_file():
        return frozenset()
    loader = getattr(yaml, "CBaseLoader", yaml.BaseLoader)
    specs: Mapping[str, Any] = loader(path.read_bytes()).get_single_data()["argument_specs"]
    return frozenset(name for entry in specs.values() for name in entry.get("options") or ())


@cache
def known() -> frozenset[str]:
    """All variables that users can set."""
    of_roles = {name for role in roles() for name in role_variables(role)}
    return frozenset({*schema.BY_NAME, *playbook_variables.BY_NAME, *playbook_variables.PASSED_ON, *of_roles})


def in_our_words(name: str) -> str:
    """The name with our terms instead of those of other tools."""
    for theirs, ours in OTHER_WORDS.items():
        name = re.sub(theirs, ours, name)
    return name


def collection_name(name: str) -> str:
    """The shared variable that a role reads for a name with that role's prefix, such as cni_pod_subnet; or ""."""
    role = prefix_of(name)
    if role not in roles() or name in role_variables(role) or name in playbook_variables.BY_NAME:
        return ""
    ending = name.removeprefix(f"{role}_")
    if name.endswith("_cluster_name") and f"{role}_snapshot_directory" in role_variables(role) and ending == "name":
        return "etcd_backup_cluster_name"  # it names the role's backups; kubeops_cluster_name would rename the cluster
    words = [role] if ending in MAIN_SETTING else [name, ending, f"package_{ending}"]
    words += [*map(in_our_words, words), *(f"extra_{word}" for word in words)]
    candidates = (f"{prefix}{word}" for prefix in (schema.PREFIX, "upgrade_cluster_") for word in words)
    return next((candidate for candidate in candidates if candidate in role_variables(role)), "")


def reads(playbook: str, name: str) -> bool:
    """Whether a known variable can have an effect on the playbook."""
    declared, prefix = BY_NAME[playbook], prefix_of(name)
    if name in declared.all_inputs or prefix in declared.prefixes:
        return True
    if name in ONLY_AS_INPUT or any(fnmatchcase(name, pattern) for pattern in declared.ignores):
        return False
    if borrowers := {role for role, names in BORROWED.items() if name in names}:
        return bool({prefix, *borrowers} & {*declared.prefixes, *declared.roles})
    return prefix in (*SETTINGS, *declared.roles)
