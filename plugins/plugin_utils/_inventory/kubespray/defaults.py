# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubespray's defaults for variables that are not translated, and what a user loses with other values (pure).

The defaults are those of inventory/sample and of the roles in Kubespray 2.28 to 2.32.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Collection, Iterator

from ....module_utils._core import paths

_FEATURE = re.compile(r"_enabled$|^(enable|deploy)_")
_OFF = """
allow_unsupported_distribution_setup auto_renew_certificates cilium_l2announcements docker_container_storage_setup
docker_dns_servers_strict kube_network_plugin_multus kube_webhook_token_auth kube_webhook_token_auth_url_skip_tls_verify
no_proxy_exclude_workers nodelocaldns_bind_metrics_host_ip ntp_manage_config remove_anonymous_access unsafe_show_logs
volume_cross_zone_attachment kube_token_auth kube_vip_lb_enable kube_webhook_authorization kubelet_systemd_hardening
"""
_ON = """
deploy_coredns enable_coredns_reverse_dns_lookups enable_nat_default_gateway enable_network_policy
kube_api_anonymous_auth
"""
_VALUES: dict[str, object] = {
    **dict.fromkeys(_OFF.split(), False), **dict.fromkeys(_ON.split(), True),
    "bin_dir": "/usr/local/bin", "calico_cni_name": "k8s-pod-network",
    "coredns_k8s_external_zone": "k8s_external.local", "dns_mode": "coredns", "docker_bin_dir": "/usr/bin",
    "docker_daemon_graph": "/var/lib/docker", "docker_log_opts": "--log-opt max-size=50m --log-opt max-file=5",
    "docker_rpm_keepcache": 1, "flannel_backend_type": "vxlan", "k8s_image_pull_policy": "IfNotPresent",
    "kube_cert_group": "kube-cert", "kube_config_dir": paths.KUBERNETES, "kube_log_level": 2, "kube_owner": "kube",
    "loadbalancer_apiserver_healthcheck_port": 8081, "loadbalancer_apiserver_port": 6443,
    "local_release_dir": "/tmp/releases",
    "metallb_namespace": "metallb-system", "ndots": 2, "nodelocaldns_health_port": 9254,
    "nodelocaldns_ip": "169.254.25.10", "nodelocaldns_second_health_port": 9256,
    "nodelocaldns_secondary_skew_seconds": 5, "ntp_servers": [f"{number}.pool.ntp.org iburst" for number in range(4)],
    "resolvconf_mode": "host_resolvconf", "retry_stagger": 5,
}  # fmt: skip
# The sample derives these from other variables. The values are the start of each template's SHA-256.
_TEMPLATES = {
    "credentials_dir": "c6043d58", "default_kubelet_config_dir": "afe38e0f", "kube_apiserver_ip": "a607507b",
    "kube_cert_dir": "2b8bd653", "kube_manifest_dir": "ce952c37", "kube_proxy_nodeport_addresses": "aff220f8",
    "kube_script_dir": "72520f5e", "kube_token_dir": "db584e7d", "kubeadm_certificate_key": "49fababa",
    "kubeadm_patches_dir": "8ce07522", "metallb_speaker_enabled": "bdfbac97", "skydns_server": "089bca79",
    "skydns_server_secondary": "fd62a1f4",
}  # fmt: skip
_LOSSES = (
    (r"calico_wireguard_enabled|cilium_encryption_enabled", "encryption of traffic between pods"),
    (r"flannel_backend_type", "flannel's backend, and its encryption if it has one"),
    (r"kube_api_anonymous_auth|remove_anonymous_access", "the restriction of anonymous access to the API"),
    (r"kubelet_systemd_hardening", "the restriction of the addresses that can reach the kubelet"),
    (r"kube_proxy_nodeport_addresses\w*", "the restriction of the addresses that serve NodePorts"),
    (r"kube_(webhook_)?token_auth|kube_webhook_authorization", "API access with static tokens or through a webhook"),
    (r"kube_vip_services_enabled|metallb_enabled", "addresses for Services of type LoadBalancer"),
    (r"kube_vip_bgp_enabled", "the announcement of the virtual address with BGP"),
    (r"calico_bpf_enabled", "Calico's eBPF data plane"),
    (r"typha_enabled", "Typha, which takes Calico's load off the API servers"),
    (r"calico_apiserver_enabled", "the API projectcalico.org/v3"),
    (r"kube_network_plugin_multus", "additional network interfaces for pods"),
    (r"(kata_containers|gvisor|crun|youki)_enabled", "extra container runtimes (see kubeops_node_runtimes)"),
    (r"nvidia_accelerator_enabled", "GPUs for pods (see kubeops_node_runtimes)"),
    (r"\w+_(provisioner|csi)_enabled|persistent_volumes_enabled", "the provisioning of persistent volumes"),
    (r"csi_snapshot_controller_enabled", "volume snapshots"),
    (r"ingress_\w+_enabled", "the ingress controller"),
    (r"external_cloud_provider", "the cloud-controller-manager"),
    (r"node_feature_discovery_enabled", "labels for the nodes' hardware"),
    (r"scheduler_plugins_enabled", "the second scheduler"),
    (r"enable_coredns_k8s_(external|endpoint_pod_names)", "additional DNS names of Services or pods"),
    (r"enable_nodelocaldns_secondary", "the second DNS cache on each node"),
    (r"ntp_servers", "the choice of time servers"),
    (r"helm_enabled", "helm on the control plane nodes"),
)


def is_untouched(name: str, value: object) -> bool:
    """Whether Kubespray would do the same without the variable. value: as the inventory has it, not templated."""
    text = str(value).lower()
    if name in _VALUES:
        return value is None or text == str(_VALUES[name]).lower()
    if name in _TEMPLATES and hashlib.sha256(str(value).encode()).hexdigest().startswith(_TEMPLATES[name]):
        return True
    return value in (None, "", [], {}) or (text == "false" and bool(_FEATURE.search(name)))


def losses(names: Collection[str]) -> Iterator[str]:
    """What these variables provide in Kubespray, protections first."""
    for pattern, lost in _LOSSES:
        if found := sorted(name for name in names if re.fullmatch(pattern, name)):
            yield f"Not provided: {lost} ({', '.join(found)})."
