# SPDX-License-Identifier: GPL-3.0-or-later
# For playbooks/common/backup.yml, on control plane and etcd hosts.
---
- name: Read the key IDs of the cluster and of its newest backup
  kubeops.cluster.kubeadm_rebuild:
    state: described
    backup_directory: "{{ etcd_backup_directory }}"
    cluster_name: "{{ etcd_backup_cluster_name }}"
  register: __etcd_backup_described

- name: Decide whether a backup is due
  kubeops.cluster.role_plan:
    function: rebuild/history.py:backup_due
    per_host: {described: __etcd_backup_described}
  register: __etcd_backup_outdated
  run_once: true

- name: Store the new keys in an external etcd
  ansible.builtin.include_tasks: keys.yml
  when: __etcd_backup_outdated.due and groups['etcd'] | default([]) | length > 0
