# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options shared by the kubeadm modules."""

from __future__ import annotations


class ModuleDocFragment:
    """The inputs of the kubeadm configuration."""

    CLUSTER = r"""
options:
  cluster:
    description:
      - Cluster-wide settings. They become C(ClusterConfiguration), C(KubeletConfiguration) and
        C(KubeProxyConfiguration).
      - See U(https://kubernetes.io/docs/reference/config-api/kubeadm-config.v1beta4/).
    type: dict
    required: true
    suboptions:
      version:
        description: Kubernetes version, C(1.36.3) or C(v1.36.3).
        type: str
        required: true
      name:
        description: Name of the cluster in kubeconfigs.
        type: str
        default: kubernetes
      endpoint:
        description: Control plane endpoint as C(host:port). It may be empty only with a single control plane node.
        type: str
        default: ''
      pod_subnet:
        description: Pod CIDR; two separated by a comma for dual stack. Empty means kubeadm's default.
        type: str
        default: ''
      service_subnet:
        description: Service CIDR; two separated by a comma for dual stack. Empty means kubeadm's default.
        type: str
        default: ''
      dns_domain:
        description: Cluster DNS domain. Empty means kubeadm's default.
        type: str
        default: ''
      image_repository:
        description: Registry of the control plane images. Empty means kubeadm's default.
        type: str
        default: ''
      extra_sans:
        description: Additional subject alternative names (C(certSANs)) for the API server certificate.
        type: list
        elements: str
        default: []
      api_server:
        description: Settings of kube-apiserver.
        type: dict
        suboptions: &component
          extra_args:
            description: Flags by name, without leading dashes. A list repeats the flag.
            type: dict
            default: {}
          extra_volumes:
            description: kubeadm C(HostPathMount) objects.
            type: list
            elements: dict
            default: []
      controller_manager:
        description: Settings of kube-controller-manager.
        type: dict
        suboptions: *component
      scheduler:
        description: Settings of kube-scheduler.
        type: dict
        suboptions: *component
      etcd:
        description: Settings of the stacked etcd.
        type: dict
        suboptions:
          extra_args:
            description: Flags by name, without leading dashes. A list repeats the flag.
            type: dict
            default: {}
      feature_gates:
        description: Kubernetes feature gates, name to bool, set on every component.
        type: dict
        default: {}
      kubelet:
        description: Fields to merge into C(KubeletConfiguration).
        type: dict
        default: {}
      kube_proxy:
        description: Fields to merge into C(KubeProxyConfiguration).
        type: dict
        default: {}
      audit_policy_file:
        description: Audit policy on the node. Empty means no audit log.
        type: path
        default: ''
      admission_file:
        description: C(AdmissionConfiguration) on the node. Empty means the API server's own defaults.
        type: path
        default: ''
      encryption_file:
        description:
          - C(EncryptionConfiguration) on the node. Empty means no encryption at rest.
          - kubeadm_init creates it with a random key on the first control plane node, and joining control plane nodes
            get a copy. For a cluster that was created without it, copy the file to every control plane node manually.
        type: path
        default: ''
      external_etcd:
        description:
          - C(endpoints), and the paths C(ca_file), C(cert_file), C(key_file) on the node.
          - Empty means stacked etcd.
        type: dict
        default: {}
      addons:
        description: Add-ons that kubeadm installs.
        type: list
        elements: str
        choices: [coredns, kube-proxy]
        default: [coredns, kube-proxy]
      extra:
        description: Additional fields by document kind, merged into the kubeadm configuration last.
        type: dict
        default: {}
"""

    NODE = r"""
options:
  node:
    description: Settings of this node.
    type: dict
    required: true
    suboptions:
      name:
        description: Name of the Node object.
        type: str
        required: true
      ip:
        description: Node IP address; two separated by a comma for dual stack.
        type: str
        required: true
      api_port:
        description: Port of the API server on this node.
        type: int
        default: 6443
      cri_socket:
        description: Socket of the container runtime with its C(unix://) scheme. Empty lets kubeadm detect it.
        type: str
        default: ''
      kubelet_extra_args:
        description: Flags of this node's kubelet, by name without dashes.
        type: dict
        default: {}
      ignore_preflight:
        description: Names of kubeadm's preflight errors to treat as warnings.
        type: list
        elements: str
        default: []
      patches:
        description: Directory on the node with kubeadm patches. Empty means none.
        type: path
        default: ''
      taints:
        description:
          - Taints the node registers with, each with C(key), C(value) and C(effect).
          - If omitted, kubeadm's default applies.
        type: list
        elements: dict
"""

    PARTIAL = r"""
options:
  on_partial:
    description:
      - What to do with a node on which an earlier C(kubeadm init) or C(kubeadm join) did not finish.
      - V(fail) refuses and reports what was found. V(resume) continues and keeps the existing files. V(reset) runs
        C(kubeadm reset) first and moves the etcd data aside; it does not touch iptables rules or CNI files.
      - V(reset) never resets a working control plane node, which is resumed instead. It needs O(confirm) for a node
        that was a member of a cluster.
      - If no data can be lost (the node never registered and etcd never started), the module resumes automatically.
    type: str
    choices: [fail, resume, reset]
    default: fail
"""

    # The confirmation that on_partial needs to reset a former cluster member.
    CONFIRMED = r"""
options:
  confirm:
    description: Set it to O(cluster_name) to confirm that a former cluster member may be reset.
    type: str
    default: ''
  cluster_name:
    description: Name of the cluster in its inventory.
    type: str
    default: kubernetes
"""

    LOCK = r"""
options:
  lock_timeout:
    description: Seconds to wait for another run on this node to finish.
    type: int
    default: 300
"""
