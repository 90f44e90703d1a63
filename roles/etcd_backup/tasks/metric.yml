# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the metric files
  kubeops.cluster.managed_files:
    files: "{{ __etcd_backup_options.files }}"
  vars:
    __etcd_backup_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:metrics',
                taken=__etcd_backup_taken, failures=__etcd_backup.unproven + __etcd_backup_failed) }}
