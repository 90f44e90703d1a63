# SPDX-License-Identifier: GPL-3.0-or-later
---
etcd_fetch_snapshot: newest
etcd_fetch_cluster_name: "{{ etcd_backup_cluster_name | default(kubeops_cluster_name | default('kubernetes', true), true) }}"
# Not a template: a restore from a file must not need the secrets in etcd_backup_targets.
etcd_fetch_targets: []
etcd_fetch_key_file: ""
etcd_fetch_ca_file: ""
etcd_fetch_directory: ""
