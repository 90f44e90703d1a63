# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names that role_plan and node_step accept instead of a function, because a release had them. Add none."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from .._run.host import Host
from .._run.step import RoleStep, Steps, on_demand
from . import registry
from .adopt import take_over
from .nodes import endpoint


def _upgrade_maintenance(name: str) -> RoleStep:
    step = registry.step_of(f"nodes/maintenance.py:{name}")
    return replace(step, options=lambda host: {} if host["upgrade_cluster_group"] == "control_plane" else None)


def _step(module: str, function: str, **fixed: Any) -> RoleStep:
    return on_demand("", module, partial(registry.function(function), **fixed))


def _endpoint(stage: str, *groups: str) -> RoleStep:
    def options(host: Host) -> dict[str, Any] | None:
        applies = not groups or any(host.name in host.group(group) for group in groups)
        return endpoint.stage(stage, host) if applies else None

    return on_demand("", "api_endpoint", options)


STEPS: Steps = {
    **registry.STEPS,
    **{f"upgrade_{name}": _upgrade_maintenance(name) for name in ("begin", "guard", "end", "abort")},
    "upgrade_shutdown": _upgrade_maintenance("prepare_shutdown"),
    "endpoint_firewall": _step("node_firewall", "create/firewall.py:of_endpoint"),
    "take_over_found": _step("take_over", "adopt/take_over.py:observation"),
    "take_over_plan": _step("take_over", "adopt/take_over.py:everything"),
    "take_over_snapshot": _step("etcd_snapshot", "adopt/take_over.py:snapshot"),
    "view_from_node": _step("node_verify", "create/cluster.py:view_from_node"),
    "recreated_pods": _step("pod_addresses", "create/cluster.py:recreated_pods"),
    "etcd_verification": _step("etcd_verify", "etcd/etcd.py:verification"),
    "etcd_authority": _step("cert_authority", "etcd/etcd.py:authority"),
    "etcd_unit": _step("managed_files", "etcd/etcd.py:unit_files"),
    "virtual_address_election": _step("reachability", "create/virtual_address.py:election"),
    "rehearsal_patches": _step("managed_files", "upgrade/rehearsal.py:patches"),
    **{
        f"take_over_{part}": _step("take_over", "adopt/take_over.py:part_options", parts=[part])
        for part in (*take_over.NODE_PARTS, "etcd_files", *take_over.CLUSTER_PARTS)
    },
    "endpoint_certificate": _endpoint("certificate", "control_plane"),
    "endpoint_node": _endpoint("node", "control_plane", "workers"),
    "endpoint_reached": _endpoint("reached"),
}
DECISIONS = {
    "take_over_request": "adopt/take_over.py:refuse_request",
    "take_over": "adopt/take_over.py:decide",
    "take_over_due": "adopt/take_over.py:due",
    "take_over_summary": "adopt/take_over.py:summary",
    "check_certificates": "certificates/certificates.py:checked",
    "renew_certificates": "certificates/certificates.py:renewed",
    "external_ca": "certificates/certificates.py:requested",
    "renewal_timer": "certificates/renewal_timer.py:request",
    "rotate_ca_start": "certificates/rotate_ca.py:start",
    "rotate_ca_progress": "certificates/rotate_ca.py:progress",
    "rotate_ca_stage": "certificates/rotate_ca.py:stage",
    "rotate_ca_clients": "certificates/rotate_ca.py:clients",
    "bundle_charts": "charts/bundle.py:plan",
    "cilium": "charts/cilium.py:validate",
    "addons": "create/addons.py:plan",
    "addons_changes": "create/addons.py:changes",
    "approve_kubelet_certificates": "create/cluster.py:refuse_self_signed",
    "cluster_verify": "create/cluster.py:verification_plan",
    "pod_network_manifest": "create/cluster.py:check_manifest",
    "container_runtime_restarts": "create/container_runtime.py:restarts",
    "container_runtime": "create/container_runtime_program.py:plan",
    "control_plane": "create/control_plane.py:plan",
    "control_plane_revival": "create/control_plane.py:revival",
    "load_balancer": "create/load_balancer.py:plan",
    "signatures": "create/signatures.py:of_inventory",
    "upgrade_signatures": "create/signatures.py:of_upgrade",
    "addons_signatures": "create/signatures.py:of_addons",
    "virtual_address": "create/virtual_address.py:require_one_holder",
    "etcd_addresses": "etcd/etcd.py:refuse_moves",
    "etcd_data": "etcd/etcd.py:refuse_lost_data",
    "etcd_turns": "etcd/etcd.py:turns",
    "etcd_aftermath_awaited": "etcd/etcd_aftermath.py:awaited",
    "etcd_aftermath_left": "etcd/etcd_aftermath.py:summary",
    "etcd_aftermath_versions": "etcd/etcd_aftermath.py:versions",
    "etcd_backup_request": "etcd/etcd_backup.py:refuse",
    "etcd_backup_taker": "etcd/etcd_backup.py:taker",
    "etcd_backup_parts": "etcd/etcd_backup.py:parts",
    "etcd_backup_outcome": "etcd/etcd_backup.py:outcome",
    "etcd_backup_places": "etcd/etcd_backup.py:places",
    "etcd_fetch": "etcd/etcd_fetch.py:fetch",
    "etcd_fetch_listing": "etcd/etcd_fetch.py:listing",
    "etcd_rescue_member": "etcd/etcd_rescue.py:refuse_member",
    "etcd_rescue_request": "etcd/etcd_rescue.py:refuse_request",
    "etcd_rescue_quorum": "etcd/etcd_rescue.py:quorum",
    "etcd_rescue_permission": "etcd/etcd_rescue.py:refuse_quorum",
    "etcd_rescue_saved": "etcd/etcd_rescue.py:refuse_unsaved",
    "etcd_rescue_choice": "etcd/etcd_rescue.py:choose",
    "etcd_rescue_newest": "etcd/etcd_rescue.py:refuse_older",
    "etcd_restore_request": "etcd/etcd_restore.py:refuse_request",
    "etcd_restore_settings": "etcd/etcd_restore.py:refuse_data_dir",
    "etcd_restore_certificates": "etcd/etcd_restore.py:refuse_unfit",
    "etcd_restore_snapshot": "etcd/etcd_restore.py:refuse_snapshot",
    "etcd_restore_together": "etcd/etcd_restore.py:refuse_partial",
    "etcd_restore_roles": "etcd/etcd_restore.py:roles",
    "etcd_rescue_settings": "etcd/etcd_restore.py:refuse_settings",
    "maintain_etcd_hosts": "etcd/maintain_etcd.py:require_hosts",
    "maintain_etcd_summary": "etcd/maintain_etcd.py:summary",
    "check_cluster_begin": "health/check.py:begin",
    "check_cluster_version": "health/check.py:running_version",
    "check_cluster_owner": "health/check.py:ownership",
    "check_cluster": "health/check.py:report",
    "diagnose_cluster": "health/diagnosis.py:conclude",
    "drill_node_failure": "health/drill.py:chosen",
    "drill_node_failure_result": "health/drill.py:result",
    "drill_restore": "health/drill_restore.py:chosen",
    "drill_restore_result": "health/drill_restore.py:result",
    "add_nodes": "nodes/add_nodes.py:chosen",
    "ssh_keepalive": "nodes/connections.py:keepalive",
    "change_address": "nodes/endpoint.py:balancer_changes",
    "move_endpoint": "nodes/endpoint.py:refuse_malformed",
    "move_endpoint_plan": "nodes/endpoint.py:refuse_dropping",
    "move_endpoint_end": "nodes/endpoint.py:end",
    "remove_node_request": "nodes/remove_node.py:request",
    "remove_node_doubts": "nodes/remove_node.py:doubts",
    "remove_node": "nodes/remove_node.py:plan",
    "remove_node_left": "nodes/remove_node.py:next_steps",
    "replace_control_plane": "nodes/remove_node.py:refuse_two_plans",
    "reset_node": "nodes/reset.py:refuse_node",
    "reset_cluster": "nodes/reset.py:refuse_cluster",
    "reset_cluster_snapshot": "nodes/reset.py:last_snapshot",
    "reset_cluster_saved": "nodes/reset.py:refuse_unsaved",
    "reset_cluster_left": "nodes/reset.py:skipped_hosts",
    "restore_objects_request": "objects/restore_objects.py:refuse_request",
    "restore_objects_differences": "objects/restore_objects.py:differences",
    "restore_objects_changes": "objects/restore_objects.py:changes",
    "restore_objects_outcome": "objects/restore_objects.py:outcome",
    "restore_objects_source": "objects/source.py:opened",
    "restore_objects_node": "objects/source.py:chosen",
    "restore_objects_discard": "objects/source.py:discard",
    "rebuild_cluster_backup": "rebuild/backup.py:verified",
    "rebuild_cluster_request": "rebuild/plan.py:request",
    "rebuild_cluster_inventory": "rebuild/plan.py:inventory",
    "rebuild_cluster": "rebuild/plan.py:decide",
    "patch_nodes_request": "upgrade/patch.py:refuse_request",
    "patch_nodes": "upgrade/patch.py:needs",
    "patch_nodes_swap": "upgrade/patch.py:refuse_swap",
    "rehearse_upgrade": "upgrade/rehearsal.py:chosen",
    "rehearse_upgrade_result": "upgrade/rehearsal.py:result",
    "remove_node_failure": "upgrade/upgrade.py:last_failure",
    "upgrade_cluster_request": "upgrade/upgrade.py:refuse_request",
    "upgrade_cluster_participants": "upgrade/upgrade.py:participants",
    "upgrade_cluster_hop": "upgrade/upgrade.py:hop",
    "upgrade_cluster_next_turn": "upgrade/upgrade.py:next_turn",
    "upgrade_cluster_failure": "upgrade/upgrade.py:last_failure",
    "upgrade_cluster_hop_end": "upgrade/upgrade.py:hop_end",
    "upgrade_cluster_target": "upgrade/upgrade.py:refuse_short",
    "upgrade_cluster_clients": "upgrade/upgrade.py:api_seen",
    "plan_upgrade_request": "upgrade/upgrade_steps.py:refuse_request",
    "plan_upgrade": "upgrade/upgrade_steps.py:plan_file",
    "plan_upgrade_outcome": "upgrade/upgrade_steps.py:planned",
    "upgrade_cluster_snapshot": "upgrade/upgrade_steps.py:snapshot_host",
    "upgrade_cluster_trial_failure": "upgrade/upgrade_trial.py:failure",
    "upgrade_cluster_trial_result": "upgrade/upgrade_trial.py:conclude",
    "upgrade_cluster_control_planes": "upgrade/upgrade_trial.py:require_control_planes",
    "upgrade_cluster_rollback": "upgrade/upgrade_trial.py:rollback",
    "verify_windows": "windows/windows_verify.py:make_report",
    "windows_worker": "windows/windows_worker.py:plan_stages",
    "windows_worker_prefetch": "windows/windows_worker.py:prefetched",
}
