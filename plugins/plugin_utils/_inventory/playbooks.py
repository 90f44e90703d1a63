# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The declaration of every playbook (pure). tests/unit/playbooks/test_declarations.py compares it with the source."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

# The effect on the cluster. READS may write files and run temporary copies or pods. DESTROYS removes nodes or data.
READS, CHANGES, DESTROYS = "reads", "changes", "destroys"
# When kubeops_approvers requires a signed plan. UNSUPPORTED refuses to run with approvers.
# WITH_SCOPE_ALL is for what ends an outage, and neither grants access nor discards data. A run that does is STANDARD.
NEVER, STANDARD, WITH_SCOPE_ALL, UNSUPPORTED = "never", "standard", "with scope all", "unsupported"
# What happens to a Windows worker.
HANDLES, UNAFFECTED, REFUSES = "handles", "unaffected", "refuses"

# Inputs that have the same name in all playbooks.
SNAPSHOT, BACKUP_KEY, ENCRYPTION_CONFIG = BACKUP = "kubeops_snapshot", "kubeops_backup_key", "kubeops_encryption_config"
REPORT, JSON, METRICS = "kubeops_report", "kubeops_json", "kubeops_metrics"
NODE, CONFIRM = "node", "kubeops_confirm"


@dataclass(frozen=True)
class Playbook:
    """One file in playbooks/.

    windows, unmanaged_windows: for a Windows worker that this collection installed, or another tool.
    inputs: the usual variables of a single run, in the order of the AWX survey. required: those that need an answer.
    advised: what its refusals and guides advise for a single run. The survey asks for these last.
    shared: this playbook's own name for a shared input, if it has one.
    role: the prefix of its own variables, if that is not its name.
    roles: other roles whose variables it reads, apart from playbook_inputs.SETTINGS.
    ignores: patterns for variables of those roles that have no effect on it. awx: it has a job template.
    while_stopped: it may change a cluster that stop_cluster has stopped.
    while_restoring: it may change one whose API servers an interrupted restore or rescue has stopped.
    while_too_old: it may change one that is older than OLDEST_MANAGED.
    while_migrating: it may change one whose migration is unfinished, so it must not apply the inventory's new values.
    for_one_node: what to do instead, if it disrupts all nodes. It then refuses `node` on the command line.
    shuts_down: it leaves the whole cluster down, so it also refuses `node` in a file, which playbooks may share.

    A playbook passes playbook_id to its first play if it has shared inputs, or one of the exemptions above.
    """

    name: str
    effect: str
    approval: str
    windows: str
    unmanaged_windows: str
    inputs: tuple[str, ...] = ()
    required: tuple[str, ...] = ()
    advised: tuple[str, ...] = ()
    shared: Mapping[str, str] = field(default_factory=dict)
    role: str = ""
    roles: tuple[str, ...] = ()
    ignores: tuple[str, ...] = ()
    awx: bool = True
    while_stopped: bool = False
    while_restoring: bool = False
    while_too_old: bool = False
    while_migrating: bool = False
    for_one_node: str = ""
    shuts_down: bool = False

    @property
    def prefixes(self) -> tuple[str, ...]:
        """The prefixes of its own variables."""
        return (self.role, self.name) if self.role else (self.name,)

    @property
    def all_inputs(self) -> tuple[str, ...]:
        """The inputs under all their names."""
        return (*self.inputs, *self.shared.values())

    @property
    def shared_inputs(self) -> dict[str, str]:
        """The inputs that other playbooks have too, each with its name in this playbook."""
        return {**{name: name for name in BACKUP if name in self.inputs}, **self.shared}

    def shared_name(self, name: str) -> str:
        """The name that messages use for one of its variables."""
        return next((shared for shared, own in self.shared.items() if own == name), name)

    @property
    def creates_nodes(self) -> bool:
        """Whether it runs the plays of create_cluster."""
        return {*CREATION} <= {*self.roles}

    @property
    def refuses_stopped(self) -> bool:
        """Renewals do too: start_cluster starts the services before it renews a certificate, or asks for one."""
        return self.effect != READS and not self.while_stopped

    @property
    def refuses_too_old(self) -> bool:
        """Nothing was tested there, so only what saves the cluster may change it."""
        return self.effect != READS and not self.while_too_old

    @property
    def refuses_migration(self) -> bool:
        """A migration can last for weeks, so what keeps the cluster alive or saves it must still run."""
        return self.effect != READS and not self.while_migrating

    @property
    def needs_approval_in_production(self) -> bool:
        """A rescue does only if it may lose the newest data: it must work when no second person is available."""
        return self.effect == DESTROYS and self.approval != WITH_SCOPE_ALL


CREATION = ("check_certificates", "cluster_plan", "control_plane", "etcd_backup", "old_copies", "renew_certificates")
RENEWAL = ("check_certificates", "control_plane", "kubelet_client")
RESTORE = ("control_plane", "etcd_aftermath", "etcd_fetch", "etcd_rescue", "etcd_restore")
COMPONENT_SETTINGS = ("*_extra_args", "*_feature_gates", "*_kubelet_config", "*_kube_proxy_config")
ONLY_UPGRADES = (
    "upgrade_cluster_reboot", "upgrade_cluster_reboot_if_required", "upgrade_cluster_os_packages",
    "upgrade_cluster_runtime", "upgrade_cluster_hops", "upgrade_cluster_etcd", "upgrade_cluster_snapshot*",
    "upgrade_cluster_certificate_renewal", "upgrade_cluster_manifests_timeout",
    "upgrade_cluster_mode", "upgrade_cluster_unpin_etcd", "kubeops_version",
)  # fmt: skip

# Advised for several playbooks.
LIMIT = "use --limit HOST instead"
TO_FETCH = ("etcd_fetch_directory", "etcd_fetch_key_file", "etcd_fetch_ca_file")
TO_RESTART_ETCD = ("etcd_restore_timeout", "etcd_aftermath_clear")
TO_JOIN = ("kubeops_on_partial", CONFIRM, "kubeops_kubelet_drain", "kubeops_manual_settings", "kubeops_accept_losses")
TO_OVERRIDE = ("preflight_ignore", "kubeops_ignore_preflight", "cni_force_conflicts")
TO_REMOVE = (
    "remove_node_single_control_plane", "remove_node_abandon_local_volumes", "remove_node_delete_empty_dir",
    "remove_node_evict_unmanaged", "remove_node_drain_timeout", "remove_node_wait_for", "remove_node_wait_timeout",
)  # fmt: skip
TO_DRAIN = (
    "upgrade_cluster_delete_empty_dir", "upgrade_cluster_evict_unmanaged", "upgrade_cluster_drain_timeout",
    "upgrade_cluster_wait_for", "upgrade_cluster_wait_timeout",
)  # fmt: skip
TO_PACE = (
    "upgrade_cluster_drain", "upgrade_cluster_max_fail", "upgrade_cluster_max_unavailable",
    "upgrade_cluster_error_budget", "upgrade_cluster_url_budget", "upgrade_cluster_not_before",
    "upgrade_cluster_not_after", "upgrade_cluster_time_zone",
)  # fmt: skip
TO_PLAN = ("kubeops_package_source", "plan_upgrade_available", "plan_upgrade_release_data", "plan_upgrade_skip")
# Also for plan_upgrade, whose survey the upgrade workflow shows.
TO_UPGRADE = (
    "upgrade_cluster_mode", "upgrade_cluster_unpin_etcd", "upgrade_cluster_etcd", "upgrade_cluster_hops",
    "upgrade_cluster_runtime", "upgrade_cluster_manifests_timeout", "plan_upgrade_workers", *TO_PLAN, *TO_DRAIN,
    *TO_PACE, "upgrade_cluster_snapshot_prove",
)  # fmt: skip

PLAYBOOKS: tuple[Playbook, ...] = (
    Playbook(
        "add_nodes", CHANGES, STANDARD, windows=HANDLES, unmanaged_windows=UNAFFECTED,
        inputs=(NODE,),
        roles=CREATION,
        advised=(*TO_JOIN, *TO_OVERRIDE),
    ),
    Playbook(
        "adopt_cluster", READS, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("adopt_cluster_dest",),
        advised=("adopt_cluster_source",),
    ),
    Playbook(
        "approve_kubelet_certificates", CHANGES, NEVER, windows=HANDLES, unmanaged_windows=HANDLES,
        inputs=("kubeops_kubelet_serving_certificates",),
        role="kubelet_serving",
        while_migrating=True,
    ),
    Playbook(
        "backup_etcd", CHANGES, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(
            "etcd_backup_controller_directory", "backup_etcd_accept_unreachable", "etcd_backup_schedule",
            "etcd_backup_prove",
        ),
        role="etcd_backup",
        advised=("etcd_backup_timer",),
        while_too_old=True,
        while_migrating=True,
    ),
    Playbook(
        "build_bundle", READS, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(
            "kubeops_bundle", "bundle_kubernetes_versions", "bundle_crictl_version", "bundle_cni_version",
            "bundle_archs", "kubeops_signatures", "kubeops_extra_addons", "bundle_signing_key",
        ),
        role="bundle",
    ),
    Playbook(
        "change_address", CHANGES, STANDARD, windows=REFUSES, unmanaged_windows=REFUSES,
        inputs=(NODE,),
        required=(NODE,),
    ),
    Playbook(
        "check_certificates", READS, NEVER, windows=HANDLES, unmanaged_windows=HANDLES,
        inputs=("check_certificates_fail_on", JSON),
        shared={JSON: "check_certificates_dest"},
        advised=(REPORT,),
    ),
    Playbook(
        "check_cluster", READS, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("check_cluster_fail_on", JSON, METRICS),
        shared={JSON: "check_cluster_dest", METRICS: "check_cluster_metrics"},
        roles=("cluster_plan", "control_plane"),
        advised=(REPORT,),
    ),
    Playbook(
        "check_fleet", READS, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("check_fleet_fail_on", "check_fleet_contexts", REPORT, JSON, METRICS),
        shared={REPORT: "check_fleet_report", JSON: "check_fleet_dest", METRICS: "check_fleet_metrics"},
        advised=("check_fleet_columns", "check_fleet_end_of_life", "check_fleet_results", "check_fleet_timeout"),
    ),
    Playbook(
        "configure_awx", READS, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(
            "configure_awx_playbooks_url", "configure_awx_inventories_url", "configure_awx_clusters",
            "configure_awx_credentials", "configure_awx_organization", "configure_awx_playbooks_branch",
        ),
    ),
    Playbook(
        "create_cluster", CHANGES, STANDARD, windows=HANDLES, unmanaged_windows=UNAFFECTED,
        inputs=("kubeops_on_partial", "kubeops_fail_on_drift", "kubeops_approved_plan", METRICS),
        shared={METRICS: "kubeops_drift_metrics"},
        roles=CREATION,
        advised=(
            *TO_JOIN, "etcd_new_cluster", "etcd_replace", "container_runtime_adopt",
            "container_runtime_allow_version_change", "kubernetes_packages_allow_version_change",
            "kubeops_container_runtime_version", "kubeops_etcd_extra_args", *TO_OVERRIDE, *TO_DRAIN,
        ),
    ),
    Playbook(
        "diagnose_cluster", READS, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("diagnose_cluster_kubeadm_output", "diagnose_cluster_archive", JSON),
        roles=("cluster_plan", "control_plane"),
        shared={JSON: "diagnose_cluster_dest"},
    ),
    Playbook(
        "drill_node_failure", CHANGES, STANDARD, windows=REFUSES, unmanaged_windows=REFUSES,
        inputs=(NODE, CONFIRM),
        required=(NODE,),
        shared={NODE: "drill_node_failure_node"},
        advised=("drill_node_failure_toleration",),
    ),
    Playbook(
        "drill_restore", READS, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(NODE, *BACKUP, "etcd_backup_controller_directory"),
        shared={NODE: "drill_restore_host"},
        roles=("etcd_fetch",),
        advised=(*TO_FETCH, "drill_restore_directory", "drill_restore_memory", "drill_restore_target"),
    ),
    Playbook(
        "encrypt_secrets", CHANGES, STANDARD, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("encrypt_secrets_key_created_before", "encrypt_secrets_remove_old_keys", CONFIRM),
    ),
    Playbook(
        "external_ca", CHANGES, WITH_SCOPE_ALL, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("external_ca_directory", "external_ca_state", "external_ca_api_required"),
        advised=("external_ca_names",),
        while_migrating=True,
    ),
    Playbook(
        "install_addons", CHANGES, STANDARD, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("kubeops_extra_addons",),
        role="addons",
        advised=("addons_force_conflicts", "addons_timeout"),
    ),
    Playbook(
        "issue_kubeconfig", CHANGES, STANDARD, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(
            "issue_kubeconfig_user", "issue_kubeconfig_bindings", "issue_kubeconfig_state", "issue_kubeconfig_lifetime",
            "issue_kubeconfig_namespace",
        ),
        advised=("issue_kubeconfig_dest",),
        while_migrating=True,
    ),
    Playbook(
        "list_backups", READS, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        role="etcd_fetch",
        advised=TO_FETCH,
    ),
    Playbook(
        "maintain_etcd", CHANGES, STANDARD, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("maintain_etcd_free_share", "maintain_etcd_free_mib"),
        while_migrating=True,
    ),
    Playbook(
        "migrate_cluster", CHANGES, STANDARD, windows=REFUSES, unmanaged_windows=REFUSES,
        inputs=("upgrade_cluster_at_once", "upgrade_cluster_canary", "kubeops_approved_plan"),
        ignores=tuple(name for name in ONLY_UPGRADES if name not in ("kubeops_version", "upgrade_cluster_snapshot*")),
        roles=("plan_upgrade", "upgrade_cluster"),
        advised=("plan_upgrade_skip", "preflight_ignore", *TO_DRAIN, *TO_PACE),
        for_one_node=LIMIT,
        while_migrating=True,
    ),
    Playbook(
        "move_endpoint", CHANGES, STANDARD, windows=REFUSES, unmanaged_windows=REFUSES,
        inputs=("kubeops_old_endpoints",),
        roles=("control_plane",),
    ),
    Playbook(
        "patch_nodes", CHANGES, STANDARD, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("patch_nodes_only",),
        ignores=ONLY_UPGRADES,
        roles=("plan_upgrade", "upgrade_cluster"),
        advised=("plan_upgrade_skip", *TO_DRAIN, *TO_PACE),
        for_one_node=LIMIT,
    ),
    Playbook(
        "plan_upgrade", READS, NEVER, windows=HANDLES, unmanaged_windows=REFUSES,
        inputs=("kubeops_version", JSON),
        shared={JSON: "plan_upgrade_dest"},
        roles=("upgrade_cluster",),
        advised=TO_UPGRADE,
    ),
    Playbook(
        "rebuild_cluster", DESTROYS, STANDARD, windows=HANDLES, unmanaged_windows=UNAFFECTED,
        inputs=(CONFIRM, *BACKUP, "rebuild_cluster_keys_archive"),
        roles=(*CREATION, "etcd_fetch"),
        while_stopped=True,
        advised=(
            "rebuild_cluster_without_hash", "rebuild_cluster_reused_addresses", "rebuild_cluster_decryption_file",
            "rebuild_cluster_retired_keys", *TO_FETCH, *TO_OVERRIDE,
        ),
        for_one_node="run replace_control_plane",
        while_migrating=True,
    ),
    Playbook(
        "recover_certificates", CHANGES, WITH_SCOPE_ALL, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("recover_certificates_before",),
        role="renew_certificates",
        roles=RENEWAL,
        while_restoring=True,
        while_too_old=True,
        advised=("kubelet_client_server",),
        while_migrating=True,
    ),
    Playbook(
        "rehearse_upgrade", READS, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("kubeops_version",),
        roles=("plan_upgrade", "upgrade_cluster"),
        advised=(*TO_PLAN, "rehearse_upgrade_memory"),
    ),
    Playbook(
        "remove_node", DESTROYS, STANDARD, windows=HANDLES, unmanaged_windows=HANDLES,
        inputs=(NODE, CONFIRM),
        required=(NODE,),
        roles=("reset_node",),
        advised=TO_REMOVE,
        while_migrating=True,
    ),
    Playbook(
        "renew_certificates", CHANGES, STANDARD, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("renew_certificates_select", "renew_certificates_timer"),
        ignores=(*COMPONENT_SETTINGS, "node_prep_*"),
        roles=RENEWAL,
        advised=(
            "kubelet_client_server", "renew_certificates_api_required", "renew_certificates_before",
            "renew_certificates_names", "renew_certificates_restore", "renew_certificates_timer_interval",
            "renew_certificates_valid_for",
        ),
        for_one_node=LIMIT,
        while_migrating=True,
    ),
    Playbook(
        "repair_cluster", CHANGES, WITH_SCOPE_ALL, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(NODE,),
        roles=("cluster_plan", "control_plane", "diagnose_cluster"),
        while_migrating=True,
    ),
    Playbook(
        "replace_control_plane", DESTROYS, UNSUPPORTED, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(NODE, "new", CONFIRM),  # the survey cannot require node, because a launch may pass old instead
        role="remove_node",
        shared={NODE: "old"},
        roles=(*CREATION, "reset_node"),
        advised=(*TO_JOIN, *TO_OVERRIDE, *TO_REMOVE),
    ),
    Playbook(
        "rescue_etcd", DESTROYS, WITH_SCOPE_ALL, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(CONFIRM, NODE, "etcd_rescue_gone"),
        role="etcd_rescue",
        shared={NODE: "member"},
        roles=RESTORE,
        ignores=("etcd_restore_snapshot",),
        while_restoring=True,
        advised=("etcd_rescue_ignore", "etcd_rescue_directory", *TO_RESTART_ETCD),
        while_migrating=True,
    ),
    Playbook(
        "reset_cluster", DESTROYS, STANDARD, windows=HANDLES, unmanaged_windows=HANDLES,
        inputs=(
            CONFIRM, "etcd_backup_controller_directory", "reset_cluster_snapshot_directory", "reset_cluster_snapshot",
        ),
        role="reset_node",
        while_stopped=True,
        for_one_node="run remove_node or reset_node",
        shuts_down=True,
        while_migrating=True,
    ),
    Playbook(
        "reset_node", DESTROYS, STANDARD, windows=HANDLES, unmanaged_windows=HANDLES,
        inputs=(NODE, CONFIRM),
        required=(NODE,),
        while_stopped=True,
        while_migrating=True,
    ),
    Playbook(
        "restore_etcd", DESTROYS, STANDARD, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(CONFIRM, SNAPSHOT, BACKUP_KEY, "etcd_restore_older"),
        role="etcd_restore",
        shared={SNAPSHOT: "etcd_restore_snapshot"},
        roles=RESTORE,
        while_restoring=True,
        advised=(
            "etcd_restore_other_cluster", "etcd_restore_without_hash", "etcd_restore_encryption_keys",
            "etcd_restore_certificates", "etcd_restore_bump_revision", "cni_force_conflicts", *TO_RESTART_ETCD,
            *TO_FETCH,
        ),
        for_one_node="run rescue_etcd, which needs no snapshot",
        while_migrating=True,
    ),
    Playbook(
        "restore_objects", CHANGES, STANDARD, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(
            *BACKUP, "restore_objects_namespaces", "restore_objects_kinds", "restore_objects_names",
            "restore_objects_labels", "restore_objects_query", "restore_objects_dest", "restore_objects_overwrite",
            CONFIRM,
        ),
        roles=("etcd_fetch",),
        advised=(*TO_FETCH, "restore_objects_other_cluster", "restore_objects_memory"),
        while_migrating=True,
    ),
    Playbook(
        "rotate_ca", CHANGES, STANDARD, windows=REFUSES, unmanaged_windows=REFUSES,
        inputs=("rotate_ca_authorities", "rotate_ca_made_before", "rotate_ca_until", CONFIRM),
        advised=(
            "rotate_ca_ca_valid_for", "rotate_ca_ends_within", "rotate_ca_error_budget", "rotate_ca_restart_at_once",
            "rotate_ca_restart_workloads", "rotate_ca_rollout_timeout",
        ),
    ),
    Playbook(
        "ship_backup", READS, NEVER, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("etcd_backup_controller_directory",),
        role="etcd_backup",
    ),
    Playbook(
        "start_cluster", CHANGES, WITH_SCOPE_ALL, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=("start_cluster_timeout",),
        roles=(*RENEWAL, "renew_certificates"),
        while_stopped=True,
        while_too_old=True,
        while_migrating=True,
    ),
    Playbook(
        "stop_cluster", CHANGES, STANDARD, windows=UNAFFECTED, unmanaged_windows=UNAFFECTED,
        inputs=(
            CONFIRM, "stop_cluster_power_off", "stop_cluster_backup", "stop_cluster_accept_unreachable",
            "stop_cluster_grace_period", "etcd_backup_controller_directory",
        ),
        while_stopped=True,
        for_one_node="drain it with kubectl",
        shuts_down=True,
        while_migrating=True,
    ),
    Playbook(
        "take_over_cluster", CHANGES, STANDARD, windows=REFUSES, unmanaged_windows=REFUSES,
        roles=(*CREATION, "check_certificates", "renew_certificates"),
        advised=(*TO_JOIN, *TO_OVERRIDE),
    ),
    Playbook(
        "upgrade_cluster", CHANGES, STANDARD, windows=HANDLES, unmanaged_windows=REFUSES,
        inputs=("kubeops_version", "upgrade_cluster_at_once", "upgrade_cluster_canary", "kubeops_approved_plan"),
        ignores=("*_extra_args", "*_extra_sans"),
        roles=("plan_upgrade",),
        advised=TO_UPGRADE,
        for_one_node=LIMIT,
    ),
    Playbook(
        "verify_windows", READS, NEVER, windows=HANDLES, unmanaged_windows=UNAFFECTED,
        inputs=("windows_worker_verify_image", "windows_worker_verify_dest"),
    ),
)  # fmt: skip

BY_NAME: dict[str, Playbook] = {playbook.name: playbook for playbook in PLAYBOOKS}
