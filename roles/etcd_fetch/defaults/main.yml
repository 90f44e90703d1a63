# SPDX-License-Identifier: GPL-3.0-or-later
---
etcd_fetch_snapshot: newest
etcd_fetch_cluster_name: "{{ etcd_backup_cluster_name | default(kubeops_cluster_name | default('kubernetes')) }}"
etcd_fetch_targets: "{{ etcd_backup_targets | default([]) }}"
etcd_fetch_key_file: ""
etcd_fetch_ca_file: ""
etcd_fetch_directory: ~/.cache/kubeops/snapshots
