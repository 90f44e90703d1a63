# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Take a backup
  ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: take}
  vars:
    __etcd_backup_hosts: "{{ __stop_cluster_plan.backup_hosts }}"
    __etcd_backup_prune: true
