# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection-wide variables. Role defaults, documentation and preflight are all checked against this table."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

CONTROL_PLANE = "control_plane"
WORKERS = "workers"
GROUPS = (CONTROL_PLANE, WORKERS, "windows_workers", "etcd", "load_balancers")
PREFIX = "kubeops_"
NODE_KUBELET = "kubeops_node_kubelet_config"
NODE_RUNTIMES = "kubeops_node_runtimes"
EXTRA_SERVICE_SUBNETS = "kubeops_extra_service_subnets"
CGROUP_VERSION = "kubeops_cgroup_version"
# Group of the Windows workers without connection settings in the inventory. Playbooks skip them.
LEFT_ALONE = "kubeops_left_alone"

# The collection sets these itself. They have the prefix, but users do not set them.
# In an AWX workflow, the results of one job become extra variables of the next.
RESULTS = (
    "kubeops_plan_result",
    "kubeops_backup_result",
    "kubeops_certificates_result",
    "kubeops_upgrade_result",
    "kubeops_check_result",
    "kubeops_diagnosis_result",
    "kubeops_fleet_result",
)
FACTS = ("kubeops_node", "kubeops_cluster", "kubeops_upgrade", "kubeops_leaving", "kubeops_joining", *RESULTS)

# These control how a plan is stored and approved, so they are not part of the plan's fingerprint.
PLAN_VARIABLES = (
    "kubeops_output_directory",
    "kubeops_plan_file",
    "kubeops_fail_on_drift",
    "kubeops_drift_metrics",
    "kubeops_approvers",
    "kubeops_approval_scope",
    "kubeops_approved_plan",
    "kubeops_plan_fingerprint",
    "kubeops_run_by",
    "kubeops_report",
    "kubeops_json",
    "kubeops_metrics",
    # It only opens a backup. The plan has the backup's hash, and each person may keep the key elsewhere.
    "kubeops_backup_key",
)


@dataclass(frozen=True)
class Variable:
    """One `kubeops_*` variable; a computed default is explained in the description.

    type: str, int, bool, list or dict. per_host: is expected to differ between hosts.
    same: must be the same on all hosts. control_plane_same: must be the same on all control plane nodes, because each
    of them writes it to the cluster's shared configuration. secret: its value is never shown.
    """

    name: str
    type: str
    default: Any
    description: str
    choices: tuple[Any, ...] = ()
    required: bool = False
    per_host: bool = False
    same: bool = False
    control_plane_same: bool = False
    secret: bool = False


VARIABLES: tuple[Variable, ...] = (
    # The cluster
    Variable(
        "kubeops_cluster_name",
        "str",
        "kubernetes",
        "Name of the cluster in kubeadm's configuration, kubeconfigs and backups. Changing it renames the cluster and "
        "restarts its controller managers.",
        same=True,
    ),
    Variable(
        "kubeops_version",
        "str",
        "",
        "Kubernetes version, such as C(1.36.3). In the playbooks, a quoted minor version such as C('1.36') means the "
        "newest patch release in the package source, for a new cluster and for an upgrade. Otherwise it means the "
        "release that the cluster runs. A leading v is allowed.",
        required=True,
        same=True,
    ),
    Variable(
        "kubeops_endpoint",
        "str",
        "",
        "Control plane endpoint (host:port) at which clients and nodes reach the API. Required with haproxy, and with "
        "more than one control plane node. The default is the only control plane node's IP and O(kubeops_api_port).",
        same=True,
    ),
    Variable(
        "kubeops_old_endpoints",
        "list",
        [],
        "Endpoints (host:port) that clients may use in addition to O(kubeops_endpoint). The playbook C(move_endpoint) "
        "needs the previous endpoint here.",
        same=True,
    ),
    Variable(
        "kubeops_node_ip",
        "str",
        "",
        "IP address of the node in the cluster network. If empty, C(ansible_host) is used. For dual-stack, give two "
        "comma-separated addresses.",
        per_host=True,
    ),
    Variable(
        "kubeops_node_name",
        "str",
        "",
        "Name of the Node object. If empty, the inventory hostname in lowercase is used.",
        per_host=True,
    ),
    Variable(
        "kubeops_groups",
        "dict",
        {},
        "Maps the collection's groups to your inventory groups: C({workers: [k8s_workers, gpu]}). "
        "The groups of Kubespray, kubekey and k3s-ansible are recognized automatically.",
        same=True,
    ),
    Variable("kubeops_api_port", "int", 6443, "Port that each API server listens on.", same=True),
    Variable(
        "kubeops_pod_subnet",
        "str",
        "10.244.0.0/16",
        "Pod CIDR. For dual-stack, give two comma-separated CIDRs.",
        same=True,
    ),
    Variable(
        "kubeops_service_subnet",
        "str",
        "10.96.0.0/12",
        "Service CIDR. For dual-stack, give two comma-separated CIDRs.",
        same=True,
    ),
    Variable(
        EXTRA_SERVICE_SUBNETS,
        "list",
        [],
        "More Service CIDRs, one in each entry, for Kubernetes 1.33 or newer. In a running cluster, the playbook "
        "migrate_cluster adds and removes them. If unset, the cluster keeps those that it has.",
        same=True,
    ),
    Variable("kubeops_dns_domain", "str", "cluster.local", "Cluster DNS domain.", same=True),
    Variable(
        "kubeops_dns_upstreams",
        "list",
        [],
        "DNS servers that CoreDNS asks for names outside the cluster, instead of those in the nodes' resolv.conf.",
        same=True,
    ),
    Variable("kubeops_dns_stub_zones", "dict", {}, "DNS servers by zone: C({corp.example: [192.0.2.53]}).", same=True),
    Variable("kubeops_dns_hosts", "dict", {}, "Extra DNS records for pods: C({db.example: 192.0.2.80}).", same=True),
    Variable("kubeops_dns_cache", "bool", False, "Run a DNS cache on each node.", same=True),
    # Where Kubernetes comes from
    Variable(
        "kubeops_package_source",
        "str",
        "repository",
        "Install from package repositories or from a bundle directory. With C(preinstalled), you install the "
        "binaries yourself.",
        choices=("repository", "bundle", "preinstalled"),
    ),
    Variable(
        "kubeops_bundle",
        "str",
        "/var/lib/kubeops/bundle",
        "Bundle directory on the controller. The environment variable KUBEOPS_BUNDLE overrides the default.",
    ),
    Variable(
        "kubeops_bundle_on_node",
        "str",
        "",
        "Directory on the nodes that already contains the same bundle, such as a network share or a part of the "
        "machine image. If set, the bundle is not copied.",
    ),
    Variable(
        "kubeops_bundle_signers",
        "str",
        "",
        "Allowed signers file (see ssh-keygen) on the controller. If set, one of its keys must have signed the bundle.",
        same=True,
    ),
    Variable(
        "kubeops_signatures",
        "str",
        "",
        "What happens if cosign cannot check the signature of a Kubernetes binary or image. A wrong signature fails "
        "with C(warn) too. Empty means C(warn) in C(build_bundle), and C(off) elsewhere.",
        choices=("", "require", "warn", "off"),
        same=True,
    ),
    Variable(
        "kubeops_signature_key",
        "str",
        "",
        "A cosign public key on the controller, to trust instead of Kubernetes' release process.",
        same=True,
    ),
    Variable(
        "kubeops_repository_url",
        "str",
        "https://pkgs.k8s.io/core:/stable:",
        "Package repository, or your mirror of it.",
    ),
    Variable(
        "kubeops_repository_key",
        "str",
        "",
        "Signing key of the package repository: a file on the controller or a URL. If empty, the repository's "
        "Release.key for the minor version is used.",
    ),
    Variable(
        "kubeops_image_repository",
        "str",
        "registry.k8s.io",
        "Registry to pull control plane images from.",
        control_plane_same=True,
    ),
    # The container runtime
    Variable(
        "kubeops_container_runtime", "str", "containerd", "Container runtime.", choices=("containerd", "crio", "docker")
    ),
    Variable(
        "kubeops_container_runtime_version",
        "str",
        "",
        "Container runtime version, such as 2.3.4. If empty, an existing cluster keeps its version until its packages "
        "are patched, and a new cluster gets the newest containerd of its source: see container_runtime_source.",
    ),
    Variable(
        "kubeops_cgroup_driver",
        "str",
        "systemd",
        "cgroup driver of the kubelet and the container runtime.",
        choices=("systemd", "cgroupfs"),
        control_plane_same=True,
    ),
    Variable(
        CGROUP_VERSION,
        "int",
        0,
        "cgroup version that a Linux node must have; 0 accepts either. The playbook migrate_cluster changes a node "
        "from 1 to 2, with a reboot.",
        choices=(0, 1, 2),
        per_host=True,
    ),
    Variable(
        "kubeops_registry_mirrors",
        "dict",
        {},
        "Mirrors for each registry, in order of preference: C({docker.io: [https://mirror.example.com]}). C(*) matches "
        "all other registries. A mirror can also be a mapping of C(url), C(ca) and C(skip_verify).",
    ),
    Variable(
        "kubeops_registry_auth", "dict", {}, "Credentials for each registry. Keep them in Ansible Vault.", secret=True
    ),
    Variable("kubeops_http_proxy", "str", "", "Proxy URL for plain HTTP.", secret=True),
    Variable("kubeops_https_proxy", "str", "", "Proxy URL for HTTPS.", secret=True),
    Variable("kubeops_no_proxy", "str", "", "Comma-separated hosts and networks that bypass the proxy."),
    # The network
    Variable(
        "kubeops_cni",
        "str",
        "flannel",
        "Pod network (CNI plugin).",
        choices=("flannel", "calico", "cilium", "manifest", "bridge", "none"),
        same=True,
    ),
    Variable(
        "kubeops_flannel_vxlan",
        "str",
        "",
        "flannel's VXLAN settings: C(windows) for those that Windows workers need, C(linux) for flannel's defaults. If "
        "empty, C(windows) is used when the inventory has C(windows_workers). Set it before you create the cluster.",
        choices=("", "linux", "windows"),
        same=True,
    ),
    Variable(
        "kubeops_calico_encapsulation",
        "str",
        "",
        "How Calico sends traffic between nodes. If empty, a new cluster gets C(vxlan) and an existing one is not "
        "changed.",
        choices=("", "vxlan", "vxlan-cross-subnet", "ipip", "ipip-cross-subnet", "none"),
        same=True,
    ),
    Variable("kubeops_calico_mtu", "int", 0, "MTU of Calico's pods and tunnels. C(0) detects it.", same=True),
    Variable("kubeops_calico_as_number", "int", 64512, "BGP AS number of the nodes, with Calico.", same=True),
    Variable(
        "kubeops_calico_bgp_peers",
        "list",
        [],
        "Calico's BGP peers, each with C(address), C(as_number) and optionally C(node_selector).",
        same=True,
    ),
    Variable(
        "kubeops_load_balancer",
        "str",
        "haproxy",
        "Load balancer in front of the API servers. C(local) runs haproxy on every node, and needs no virtual IP. "
        "C(none) works only with a single control plane node.",
        choices=("haproxy", "local", "external", "none"),
        same=True,
    ),
    Variable(
        "kubeops_vip",
        "str",
        "",
        "Virtual IP address (VIP) that keepalived moves between the load balancers.",
        same=True,
    ),
    Variable(
        "kubeops_vip_interface",
        "str",
        "",
        "Network interface for the virtual IP. If empty, the interface with the node's IP address is used.",
    ),
    Variable(
        "kubeops_extra_addons",
        "list",
        [],
        "Add-ons that the playbook C(install_addons) installs: C(metrics-server), C(kube-state-metrics), "
        "C(node-problem-detector), C(dns-autoscaler), your own manifests, or Helm charts.",
        same=True,
        secret=True,
    ),
    Variable(
        "kubeops_cilium",
        "dict",
        {},
        "Settings of Cilium's Helm chart: C(values) and C(version). Without C(version), a cluster keeps its own.",
        same=True,
        secret=True,
    ),
    Variable(
        "kubeops_cloud_provider",
        "str",
        "",
        "C(external) starts kubelets with C(--cloud-provider=external). Their nodes are tainted until your cloud "
        "controller manager initializes them. Set it before the nodes join.",
        choices=("", "external"),
    ),
    # The control plane
    Variable(
        "kubeops_api_server_extra_sans",
        "list",
        [],
        "Extra Subject Alternative Names (DNS names and IP addresses) for the API server certificate.",
        control_plane_same=True,
    ),
    Variable(
        "kubeops_api_server_extra_args",
        "dict",
        {},
        "Extra kube-apiserver flags, without leading dashes.",
        control_plane_same=True,
    ),
    Variable(
        "kubeops_api_server_files",
        "dict",
        {},
        "Files for kube-apiserver, by flag: C({oidc-ca-file: files/ca.pem}). A value is a path on the controller, or "
        "the document itself as a mapping.",
        control_plane_same=True,
        secret=True,
    ),
    Variable(
        "kubeops_controller_manager_extra_args",
        "dict",
        {},
        "Extra kube-controller-manager flags, without leading dashes.",
        control_plane_same=True,
    ),
    Variable(
        "kubeops_scheduler_extra_args",
        "dict",
        {},
        "Extra kube-scheduler flags, without leading dashes.",
        control_plane_same=True,
    ),
    Variable(
        "kubeops_etcd_extra_args",
        "dict",
        {},
        "Extra flags for stacked etcd, without leading dashes.",
        control_plane_same=True,
    ),
    Variable(
        "kubeops_feature_gates",
        "dict",
        {},
        "Kubernetes feature gates, each set to true or false.",
        control_plane_same=True,
    ),
    Variable("kubeops_patches", "str", "", "Directory on the controller with kubeadm patches."),
    Variable(
        "kubeops_kubelet_config",
        "dict",
        {},
        "Fields of KubeletConfiguration for all nodes. A new cluster has C(podPidsLimit) 4096, and 512Mi of memory and "
        "2000 process IDs in C(systemReserved).",
        control_plane_same=True,
    ),
    Variable("kubeops_kube_proxy_config", "dict", {}, "Fields of KubeProxyConfiguration.", control_plane_same=True),
    Variable(
        "kubeops_hardening",
        "str",
        "",
        "Hardening profile. If empty, a new cluster gets C(baseline) and an existing one is not changed. C(cis) also "
        "enables audit logging, encryption at rest and kubelet serving certificates, unless their variables are set.",
        choices=("", "none", "baseline", "cis"),
        same=True,
    ),
    Variable(
        "kubeops_network_policies",
        "bool",
        True,
        "Enforce NetworkPolicies with flannel. If unset, a new flannel cluster enforces them, and any other cluster "
        "keeps what it has. Calico and Cilium always enforce them.",
        same=True,
    ),
    Variable(
        "kubeops_encryption_at_rest",
        "bool",
        True,
        "Encrypt Secrets at rest in etcd. If unset, an existing cluster is not changed: the playbook "
        "C(encrypt_secrets) turns it on.",
        same=True,
    ),
    Variable(
        "kubeops_audit_policy",
        "str",
        "",
        "Audit policy: C(default), or the path of a policy file on the controller. If empty, audit logging is off. "
        "C(newest) also updates the policy of an existing cluster, which restarts its API servers.",
        control_plane_same=True,
    ),
    Variable(
        "kubeops_pod_security",
        "dict",
        {},
        "Cluster-wide Pod Security Admission defaults: C(enforce), C(audit), C(warn).",
        control_plane_same=True,
    ),
    Variable(
        "kubeops_kubelet_serving_certificates",
        "bool",
        True,
        "The cluster CA signs the kubelets' serving certificates, and the API server verifies them. If unset, an "
        "existing cluster is not changed.",
        control_plane_same=True,
    ),
    Variable(
        "kubeops_cluster_signing_duration",
        "str",
        "",
        "Validity period of certificates that the cluster signs, such as kubelet certificates: C(8760h). "
        "If empty, it is one year.",
        control_plane_same=True,
    ),
    Variable(
        "kubeops_kubeadm_extra",
        "dict",
        {},
        "Extra fields for the kubeadm configuration, by kind: C({ClusterConfiguration: {...}}).",
        control_plane_same=True,
    ),
    Variable(
        "kubeops_external_etcd",
        "dict",
        {},
        "Externally managed etcd: C(endpoints), C(ca_file), C(cert_file), C(key_file). The files are on the "
        "controller, or on the control plane nodes with C(on_nodes: true). To let the collection manage an external "
        "etcd, put hosts in the group C(etcd) instead.",
        same=True,
    ),
    Variable(
        "kubeops_manual_settings",
        "str",
        "refuse",
        "How to handle manual changes to static pod manifests. C(keep) adds flags and hostPath volumes to the cluster "
        "configuration. With C(refuse) they stay, and a run that would change the same component stops and lists them. "
        "C(drop) removes them.",
        choices=("refuse", "keep", "drop"),
        same=True,
    ),
    Variable(
        "kubeops_accept_losses",
        "list",
        [],
        "Adopted hosts that may lose the protective settings that a run has refused to remove. Give it for one run.",
    ),
    Variable("kubeops_ignore_preflight", "list", [], "Names of kubeadm preflight checks whose errors are ignored."),
    Variable(
        "kubeops_on_partial",
        "str",
        "fail",
        "What to do with a node that an interrupted run left partially installed.",
        choices=("fail", "resume", "reset"),
    ),
    Variable("kubeops_addons", "list", ["coredns", "kube-proxy"], "Add-ons that kubeadm installs.", same=True),
    # The nodes
    Variable(
        "kubeops_node_labels",
        "dict",
        {},
        "Node labels. Quote values that are empty, decimal numbers or booleans.",
        per_host=True,
    ),
    Variable(
        "kubeops_node_taints",
        "list",
        [],
        "Node taints: a list of mappings with C(key), C(value) and C(effect). On a control plane node, any list, even "
        "C([]), replaces kubeadm's default taint. To keep that, list the key C(node-role.kubernetes.io/control-plane) "
        "with the effect C(NoSchedule).",
        per_host=True,
    ),
    Variable(
        "kubeops_node_kubelet_config",
        "dict",
        {},
        "Fields of KubeletConfiguration for a group or host. They are merged over O(kubeops_kubelet_config), and "
        "C(null) removes a field. A node without this variable has the cluster's settings.",
        per_host=True,
    ),
    Variable(
        "kubeops_node_runtimes",
        "list",
        [],
        "Extra runtimes of a group or host: C(crun), C(runsc), C(kata) or C(nvidia). Each gets a RuntimeClass. An "
        "entry can also be a mapping of C(name), C(default) and C(path).",
        per_host=True,
    ),
    Variable(
        "kubeops_kubelet_drain",
        "bool",
        False,
        "Allow C(create_cluster) to drain nodes, one at a time, if their CPU or memory manager settings change.",
    ),
    Variable(
        "kubeops_swap",
        "str",
        "off",
        "Disable swap, or let the kubelet tolerate it.",
        choices=("off", "tolerate"),
        control_plane_same=True,
    ),
    Variable(
        "kubeops_firewall",
        "str",
        "open",
        "C(open) adds the cluster's rules to firewalld or ufw, if one is enabled. C(ignore) changes nothing.",
        choices=("open", "ignore"),
        per_host=True,
    ),
    Variable(
        "kubeops_firewall_ports",
        "list",
        [],
        "More ports that a node's firewall opens to the cluster's hosts, such as C(7946/tcp).",
        per_host=True,
    ),
    # Safety
    Variable(
        "kubeops_environment",
        "str",
        "",
        "The cluster's environment. C(production) refuses drills and inventories that mix environments, and requires "
        "O(kubeops_approvers) to remove or reset nodes, restore etcd, rebuild the cluster, or overwrite objects.",
        choices=("", "production", "staging", "test"),
        same=True,
    ),
    Variable("kubeops_confirm", "str", "", "Set it to the cluster name to confirm a destructive playbook."),
    # Output files on the controller, and plans
    Variable(
        "kubeops_output_directory",
        "str",
        "",
        "Directory on the controller for all output files: kubeconfigs, snapshots, certificate signing requests, plans "
        "and reports. Each cluster gets a subdirectory. If empty, only files that have their own variable or default "
        "path are written. Set it in AWX, which discards all other files when a job ends.",
        same=True,
    ),
    Variable(
        "kubeops_snapshot",
        "str",
        "",
        "The etcd snapshot to restore. On the backup targets: C(newest), C(before:2026-11-21T10:00Z), or a name that "
        "C(list_backups) prints. On the controller: its path, such as C(./FILE). Not for the inventory.",
        same=True,
    ),
    Variable(
        "kubeops_backup_key",
        "str",
        "",
        "File on the controller with the backup's private age key, or its openssl passphrase.",
        same=True,
    ),
    Variable(
        "kubeops_encryption_config",
        "str",
        "",
        "File on the controller with the EncryptionConfiguration for the snapshot's Secrets, if the backup does not "
        "provide it. Not for the inventory.",
        same=True,
    ),
    Variable(
        "kubeops_json",
        "str",
        "",
        "File on the controller for the JSON result of a check, a diagnosis or C(plan_upgrade). Not for the inventory.",
        same=True,
    ),
    Variable(
        "kubeops_metrics",
        "str",
        "",
        "File on the controller for the Prometheus metrics of C(check_cluster), C(check_fleet) or "
        "C(create_cluster --check). Its name must end with C(.prom). Not for the inventory.",
        same=True,
    ),
    Variable(
        "kubeops_plan_file",
        "str",
        "",
        "File on the controller to write the JSON plan to. The default is C(plans/PLAYBOOK.json) in the cluster's "
        "directory below O(kubeops_output_directory), if that is set.",
        same=True,
    ),
    Variable(
        "kubeops_report",
        "str",
        "",
        "HTML report on the controller, to which playbooks add their results. The default is C(report.html) in the "
        "cluster's directory below O(kubeops_output_directory), if that is set. C(check_fleet) writes its own page, "
        "and does not take the path from the inventory.",
        same=True,
    ),
    Variable(
        "kubeops_fail_on_drift",
        "bool",
        False,
        "Fail without making changes if the cluster has drifted from the inventory.",
        same=True,
    ),
    Variable(
        "kubeops_drift_metrics",
        "str",
        "",
        "Like O(kubeops_metrics), but only for C(create_cluster --check). It can be set in the inventory.",
        same=True,
    ),
    Variable(
        "kubeops_approvers",
        "str",
        "",
        "Allowed signers file (see ssh-keygen) on the controller, with the SSH keys of those who may approve plans. If "
        "set, playbooks change nothing without O(kubeops_approved_plan). O(kubeops_approval_scope) has the exceptions.",
        same=True,
    ),
    Variable(
        "kubeops_approval_scope",
        "str",
        "standard",
        "With C(all), O(kubeops_approvers) also applies to what neither grants access nor discards data: "
        "C(external_ca), C(repair_cluster), C(rescue_etcd) without C(etcd_rescue_ignore), C(recover_certificates) and "
        "C(start_cluster).",
        choices=("standard", "all"),
        same=True,
    ),
    Variable(
        "kubeops_approved_plan",
        "str",
        "",
        "Plan file that another person has signed. The signature is in the same path with C(.sig) appended.",
        same=True,
    ),
    Variable(
        "kubeops_plan_fingerprint",
        "str",
        "",
        "Fingerprint that a dry run reported in C(kubeops_plan_result). The run is refused if its plan is different.",
        same=True,
    ),
    Variable(
        "kubeops_run_by",
        "str",
        "",
        "Who runs the playbook, for the cluster lock, the run's record and O(kubeops_approvers); empty means the user "
        "in AWX or on the controller.",
        same=True,
    ),
)

BY_NAME: dict[str, Variable] = {variable.name: variable for variable in VARIABLES}
