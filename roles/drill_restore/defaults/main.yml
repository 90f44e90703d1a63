# SPDX-License-Identifier: GPL-3.0-or-later
---
drill_restore_host: ""
drill_restore_directory: "{{ etcd_backup_controller_directory | default(lookup('kubeops.cluster.output_path', 'snapshots')) }}"
# MiB that etcd and the API server may use together.
drill_restore_memory: 2048
# Targets in seconds.
drill_restore_target: 600
drill_restore_age_target: 86400
drill_restore_fail: true
