# SPDX-License-Identifier: GPL-3.0-or-later
---
drill_restore_host: ""
drill_restore_cluster_name: "{{ kubeops_cluster_name | default('kubernetes') }}"
drill_restore_directory: "{{ etcd_backup_controller_directory | default(lookup('kubeops.cluster.output_path', 'snapshots')) }}"
drill_restore_snapshot: "{{ kubeops_snapshot | default('') }}"
drill_restore_decryption_file: "{{ kubeops_backup_key | default('') }}"
drill_restore_encryption_file: "{{ kubeops_encryption_config | default('') }}"
# MiB that etcd and the API server may use together.
drill_restore_memory: 2048
# Targets in seconds.
drill_restore_target: 600
drill_restore_age_target: 86400
drill_restore_fail: true
