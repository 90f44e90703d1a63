# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognizes Kubespray's inventories and variables, and names what replaces those that are not translated (pure)."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

CONTROL_PLANES = ("kube_control_plane", "kube-master")
# Kubespray fills this group when it runs (roles/dynamic_groups). Most of its sample's variables belong to it.
CLUSTER = "k8s_cluster"
# Kubespray reaches all other hosts through the host or the group of this name (roles/bastion-ssh-config).
BASTION = "bastion"
# Groups whose meaning the translation keeps.
GROUPS = (*CONTROL_PLANES, "kube_node", "kube-node", CLUSTER, "k8s-cluster", "etcd", BASTION)
# From the defaults of Kubespray's roles, and its sample inventory.
_PREFIXES = """
alb apiserver argocd audit authorization auto_renew aws_ebs azure calico calicoctl centos cephfs cert certificates
cilium ciliumcli cinder cloud cni container containerd control_plane controller_manager coredns coreos cri crictl crio
crun csi custom_cni dashboard debian deploy disable dns dnsautoscaler docker download drain enable epel etcd eviction
external fedora flannel gateway_api gcp gvisor haproxy helm image ingress k8s kata krew kube kubeadm kubeconfig kubectl
kubelet kubernetes loadbalancer local macvlan metallb metrics_server multus nat nerdctl netchecker nginx node
nodelocaldns nri ntp nvidia oci openstack peer pod podman podsecuritypolicy preinstall prometheus_operator rbd registry
remove rh rhel runc scheduler skopeo skydns snapshot sysctl system tls typha ubuntu upcloud upgrade vsphere weave youki
yum
"""
_NAMES = """
access_ip additional_no_proxy additional_sysctl allow_ungraceful_removal allow_unsupported_distribution_setup
artifacts_dir bin_dir cluster_name credentials_dir default_kubelet_config_dir delete_node_delay_seconds
delete_node_retries discovery_timeout event_ttl_duration expand_persistent_volumes flush_iptables
force_etcd_cert_refresh global_as_num http_proxy https_proxy https_proxy_cert_file ignore_assert_errors ip ip6
ipv4_stack ipv6_stack leave_etc_backup_files manual_dns_server minimal_master_memory_mb minimal_node_memory_mb ndots
no_proxy no_proxy_exclude_workers old_dns_domains override_system_hostname peers persistent_volumes_enabled
ping_access_ip pkg_install_retries pkg_install_timeout policy_controller_extra_tolerations proxy_env rbac_enabled
reset_restart_network resolvconf_mode retry_stagger searchdomains skip_downloads skip_http_proxy_on_os_packages
skip_kubeadm_images ssl_ca_dirs storage_classes supplementary_addresses_in_ssl_keys
systemd_resolved_disable_stub_listener unsafe_show_logs upstream_dns_servers volume_cross_zone_attachment
"""
_THEIRS = re.compile(rf"({'|'.join(_PREFIXES.split())})_\w+|\w+_(repo|url)|{'|'.join(_NAMES.split())}")

# The first pattern that matches a name counts.
INSTEAD = (
    (r"auto_renew_certificates", "a schedule for renew_certificates"),
    (r"(argocd|cert_manager|gateway_api|ingress_\w+|metallb|registry)_enabled", "kubeops_extra_addons"),
    (r"\w+_(provisioner|csi)_enabled", "kubeops_extra_addons"),
    (r"(containerd|crio)_registry_auth", "kubeops_registry_auth"),
    (r"\w+_(insecure_registries|registry_mirrors|registries)", "kubeops_registry_mirrors"),
    (r"(containerd|crio)_version", "kubeops_container_runtime_version"),
    (r"containerd_\w+", "container_runtime_config_overrides"),
    (r"\w+_download_url|files_repo", "kubeops_bundle"),
    (r"cilium_\w+", "kubeops_cilium"),
    (r"kube_apiserver_admission_\w+", "control_plane_api_server_extra_volumes with kubeops_api_server_extra_args"),
    (r"kube_oidc_ca_file|kube_webhook_\w+_url|\w+_config_file", "kubeops_api_server_files"),
    (r"loadbalancer_apiserver_localhost", "kubeops_load_balancer"),
    (r"kubeadm_patches", "kubeops_patches"),
    (r"additional_sysctl", "node_prep_sysctls"),
    (r"ntp_enabled", "node_prep_time_sync"),
    (r"kubeconfig_localhost", "control_plane_kubeconfig_dest"),
    (r"kubelet_custom_flags", "worker_kubelet_extra_args and control_plane_kubelet_extra_args"),
    (r"kube_pod_security_\w+", "kubeops_pod_security"),
    (r"kubelet_\w+|(kube|system)_reserved", "kubeops_kubelet_config"),
    (r"kube_proxy_(?!nodeport)\w+", "kubeops_kube_proxy_config"),
    (r"kube_(webhook|token_auth|apiserver_(use|auth))\w*|audit_\w+", "kubeops_api_server_extra_args"),
    (r"kube_controller_\w+", "kubeops_controller_manager_extra_args"),
    (r"etcd_(quota|heartbeat|election|snapshot|compaction|extra|max)\w*", "etcd_settings or kubeops_etcd_extra_args"),
    (r"etcd_backup_\w+", "the playbook backup_etcd"),
    (r"drain_\w+|upgrade_node_\w+", "the variables of upgrade_cluster"),
)  # fmt: skip


def control_planes(groups: Mapping[str, Sequence[str]]) -> list[str]:
    """The hosts of Kubespray's group of control plane nodes; none in other inventories, including kubekey's."""
    if "kube_worker" in groups:
        return []
    return [host for name in CONTROL_PLANES for host in groups.get(name, ())]


def implicit_members(groups: Mapping[str, Sequence[str]]) -> list[str]:
    """The nodes that the inventory does not list in CLUSTER. Without that group, they would lack its variables."""
    nodes = [*control_planes(groups), *groups.get("kube_node", ()), *groups.get("kube-node", ())]
    listed = set(groups.get(CLUSTER, ()))
    return [host for host in dict.fromkeys(nodes) if host not in listed] if control_planes(groups) else []


def is_theirs(name: str) -> bool:
    """Whether Kubespray has a variable of this name, or of its family."""
    return bool(_THEIRS.fullmatch(name))


def instead(name: str) -> str:
    """What does the same job in this collection; empty if nothing does."""
    return next((ours for pattern, ours in INSTEAD if re.fullmatch(pattern, name)), "")
