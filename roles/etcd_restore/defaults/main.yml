# SPDX-License-Identifier: GPL-3.0-or-later
---
etcd_restore_snapshot: "{{ kubeops_snapshot | default('') }}"
etcd_restore_without_hash: false
etcd_restore_other_cluster: false
etcd_restore_older: false
etcd_restore_snapshot_directory: "{{ etcd_backup_directory | default('/var/lib/kubeops/etcd-snapshots') }}"
etcd_restore_source: "{{ etcd_source | default(kubeops_package_source | default('repository')) }}"
etcd_restore_kubernetes_version: "{{ etcd_kubernetes_version | default(kubeops_version) }}"
etcd_restore_bin_dir: "{{ __etcd_restore_bin if __etcd_restore_external else '' }}"
# The manifest of stacked etcd names its data directory.
etcd_restore_data_dir: >-
  {{ etcd_data_dir | default('/var/lib/etcd') if __etcd_restore_external
  else (__etcd_restore_disk | default({})).data_dir | default('/var/lib/etcd', true) }}
etcd_restore_bump_revision: 1000000000
etcd_restore_certificates: true
etcd_restore_encryption_keys: true
etcd_restore_timeout: 300
