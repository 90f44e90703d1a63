# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - rebuild_cluster - refuses a backup whose keys were rotated since, unless ``rebuild_cluster_retired_keys`` is set.
  - check_cluster - warns if the newest off-site backup lacks the current keys, Kubernetes version or endpoint.
  - rotate_ca, encrypt_secrets and move_endpoint end with a complete backup if ``etcd_backup_recipients`` is set.
bugfixes:
  - rebuild_cluster - a control plane that had inherited the proxy of its hosts inherits it again.
  - create_cluster - applies added, changed and removed kubeadm patches for CoreDNS and kube-proxy. With such patches,
    the first run reports one new file in the patches directory as drift.
  - create_cluster - recreates deleted objects of CoreDNS also if it has a kubeadm patch.
  - create_cluster - reinstalls the cluster's kubeadm after a failed upgrade, instead of refusing.
