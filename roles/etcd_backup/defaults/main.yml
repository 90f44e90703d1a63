# SPDX-License-Identifier: GPL-3.0-or-later
---
etcd_backup_cluster_name: "{{ kubeops_cluster_name | default('kubernetes', true) }}"
etcd_backup_directory: /var/lib/kubeops/etcd-snapshots
etcd_backup_schedule: manual
etcd_backup_retention:
  manual: {count: 6}
  hourly: {count: 6}
  daily: {count: 7}
  weekly: {count: 4}
etcd_backup_prove: true
etcd_backup_canary: ""
etcd_backup_bin_dir: ""
etcd_backup_compression: none
etcd_backup_encryption: none
etcd_backup_encryption_file: ""
etcd_backup_recipients: []
etcd_backup_controller_directory: "{{ lookup('kubeops.cluster.output_path', 'snapshots') }}"
etcd_backup_controller_retention: "{{ etcd_backup_retention }}"
etcd_backup_targets: []
etcd_backup_metric_directory: ""
etcd_backup_timer: present
etcd_backup_timer_interval: 12h
etcd_backup_timer_delay: 30min
etcd_backup_timer_schedule: hourly
