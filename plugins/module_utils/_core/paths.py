# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where kubeadm and this collection keep what belongs to a node."""

from __future__ import annotations

KUBERNETES = "/etc/kubernetes"
MANIFESTS = f"{KUBERNETES}/manifests"
PKI = f"{KUBERNETES}/pki"
CA_CERT = f"{PKI}/ca.crt"
# In PKI, during a CA rotation: ca.crt is then a bundle, with which the controller manager cannot sign.
CA_SIGNING_NAME = "ca-signing.crt"
CA_KEY = f"{PKI}/ca.key"
API_SERVER_CERT = f"{PKI}/apiserver.crt"
ADMIN_CONF = f"{KUBERNETES}/admin.conf"
KUBELET_CONF = f"{KUBERNETES}/kubelet.conf"
BOOTSTRAP_CONF = f"{KUBERNETES}/bootstrap-kubelet.conf"
KUBESPRAY_PKI = f"{KUBERNETES}/ssl"  # its certificatesDir, to which it links PKI
ETCD_CA = f"{PKI}/etcd/ca.crt"
ETCD_CLIENT_CERT = f"{PKI}/apiserver-etcd-client.crt"
ETCD_CLIENT_KEY = f"{PKI}/apiserver-etcd-client.key"
ETCD_DATA = "/var/lib/etcd"
# Work directories in etcd's data directory.
SALVAGE_PREFIX, FIRST_MEMBER_PREFIX = ".salvage-", ".first-member-"
# Certificates of an external etcd that the etcd role manages.
ETCD_ROLE_PKI = "/etc/etcd/pki"

KUBELET = "/var/lib/kubelet"
KUBELET_CONFIG = f"{KUBELET}/config.yaml"
KUBELET_FLAGS = f"{KUBELET}/kubeadm-flags.env"
# Kubespray's kubelet reads its flags from this file. It ignores KUBELET_FLAGS and KUBELET_CONFIG.
KUBESPRAY_KUBELET_FLAGS = f"{KUBERNETES}/kubelet.env"
KUBELET_PKI = f"{KUBELET}/pki"
KUBELET_CLIENT = f"{KUBELET_PKI}/kubelet-client-current.pem"

# Where each container runtime serves the CRI.
CRI_SOCKETS = {
    "containerd": "/run/containerd/containerd.sock",
    "crio": "/run/crio/crio.sock",
    "docker": "/run/cri-dockerd.sock",
}

# This collection's files. kubeadm reset does not remove them.
KUBEOPS = f"{KUBERNETES}/kubeops"
UNFINISHED = f"{KUBEOPS}/unfinished.json"
HARDENING = f"{KUBEOPS}/hardening"
RUN = "/run/kubeops"
LOCK = f"{RUN}/kubeadm.lock"
ETCD_BIRTH = f"{RUN}/etcd-birth.env"
STATE = "/var/lib/kubeops"
KUBESPRAY_KEPT = f"{STATE}/kubespray"
BACKUPS = f"{STATE}/backups"
# A directory for each version of kubeadm that an upgrade has fetched or replaced.
RELEASES = f"{STATE}/releases"
MIGRATION = f"{STATE}/migration.json"
MIGRATION_ENDED = f"{STATE}/migration-ended"
MIGRATION_PENDING = f"{STATE}/migration-pending"
# This collection's files for the API server; mounted into its pod.
API_SERVER_FILES = f"{KUBEOPS}/api-server"
ENCRYPTION = f"{API_SERVER_FILES}/encryption.json"
AUDIT_LOG = "/var/log/kubernetes/audit"
# A power cut can leave empty files here. Before libcni 1.2, their pods can then neither restart nor be deleted:
# cacheAdd and DelNetworkList in libcni/api.go of https://github.com/containernetworking/cni
CNI_RESULTS = "/var/lib/cni/results"
LOGIND = "/etc/systemd/logind.conf.d/zz-kubeops.conf"
TMPFILES = "/etc/tmpfiles.d/kubeops.conf"
CNI_CLEANUP = "/etc/systemd/system/kubelet.service.d/15-kubeops-cni.conf"
# What a take-over has kept of Kubespray's unit, and the cluster's addresses for an IPAddressDeny in it.
KUBELET_KEPT = "/etc/systemd/system/kubelet.service.d/20-kubeops-kubespray.conf"
KUBELET_ADDRESSES = "/etc/systemd/system/kubelet.service.d/25-kubeops-addresses.conf"
KEEPALIVED_RETRY = "/etc/systemd/system/keepalived.service.d/20-kubeops-retry.conf"
NETWORK_MANAGER = "/etc/NetworkManager/conf.d/99-kubeops.conf"
