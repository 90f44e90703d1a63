# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove snapshots beyond the retention
  kubeops.cluster.etcd_snapshot:
    state: pruned
    cluster_name: "{{ etcd_backup_cluster_name }}"
    directory: "{{ etcd_backup_directory }}"
    retention: "{{ etcd_backup_retention }}"
