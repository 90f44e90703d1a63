# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Store the keys in an external etcd
  ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: keys}
  vars: {__etcd_backup_timer: unchanged}
  when:
    - groups['etcd'] | default([]) | length > 0
    - etcd_backup_recipients | default([], true) | length > 0
    - "'etcd' in group_names or 'control_plane' in group_names"

- name: Take a snapshot, verify it, and copy it
  ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup}
  vars: {__etcd_backup_timer: unchanged}
  when: inventory_hostname in __stop_cluster_plan.backup_hosts
