# SPDX-License-Identifier: GPL-3.0-or-later
---
etcd_rescue_directory: "{{ lookup('kubeops.cluster.output_path', 'rescued-snapshots', default='~/kubeops-etcd-rescue') }}"
etcd_rescue_snapshot_directory: "{{ etcd_backup_directory | default('/var/lib/kubeops/etcd-snapshots') }}"
etcd_rescue_ignore: []
etcd_rescue_gone: []
etcd_rescue_timeout: 180
