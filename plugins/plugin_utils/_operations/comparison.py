# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that create_cluster checks for drift, in the order in which it carries them out."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from .._run.host import Host
from .create import container_runtime_program, nvidia
from .registry import STEPS

ORDER = (
    "kernel_package",
    "kernel",
    "firewall",
    "network_manager",
    "node_policy",
    "distribution_packages",
    "hosts_entries",
    "time_service",
    "nvidia_packages",
    "nvidia_bundle",
    "nvidia_cdi",
    "container_runtime_package",
    "container_runtime_bundle",
    "container_runtime_files",
    "etcd_firewall",
    "etcd_policy",
    "etcd_bundle",
    "etcd_certificates",
    "etcd_member",
    "etcd_agreed",
    "bundle",
    "kubernetes_packages",
    "kubelet_unit",
    "stopped_kubelet",
    "load_balancer_firewall",
    "load_balancer_policy",
    "load_balancer",
    "control_plane_files",
    "control_plane_profile",
    "control_plane_settings",
    "control_plane_hardening",
    "worker_files",
    "worker_settings",
    "worker_hardening",
    "etcd_client",
    "network_policy_rules",
    "bridge",
    "components",
    "renewal_timer",
    "backup_timer",
    "old_copies",
    "metadata",
    "kubelet_verification",
    "kubelet_requests",
    "kube_proxy_mode",
    "service_subnets",
    "network_policies",
    "pod_network",
    "windows_pods",
    "unneeded_windows",
    "unreachable_pods",
    "dns_settings",
    "nodelocaldns",
    "dns",
    "nvidia_device_plugin",
    "windows_network",
    "verification",
    "runtime_classes",
)
NODE_STEPS = {name: STEPS[name] for name in ORDER if not STEPS[name].whole_cluster}
CLUSTER_STEPS = {name: STEPS[name] for name in ORDER if STEPS[name].whole_cluster}
# The groups whose plays have a role. Other roles run on control planes and workers.
GROUPS_OF = {
    "control_plane": ("control_plane",),
    "etcd": ("etcd",),
    "worker": ("workers",),
    "load_balancer": ("control_plane", "workers", "load_balancers"),
    "etcd_backup": ("control_plane", "etcd"),
    "renew_certificates": ("control_plane", "etcd"),
    "old_copies": ("control_plane", "workers", "etcd"),
}


def of_host(host: Host) -> Iterator[tuple[str, str, Mapping[str, Any]]]:
    """Name, module and options of every step that applies to a host."""
    for name, step in NODE_STEPS.items():
        groups = GROUPS_OF.get(step.role, ("control_plane", "workers"))
        if any(host.name in host.group(group) for group in groups):
            options = step.options(host)
            if options is not None:
                yield name, step.module, options


def not_compared(host: Host) -> Iterator[str]:
    """Reasons to run a host's roles that no step detects."""
    if host.name not in host.group("control_plane") + host.group("workers"):
        return
    for refusal in container_runtime_program.refusals(host):
        yield refusal.what
    yield from nvidia.not_offered(host)
