# SPDX-License-Identifier: GPL-3.0-or-later
# Uploads an existing snapshot.
---
# The snapshot of the previous job in a workflow, or else this host's newest.
- name: Verify the snapshot
  kubeops.cluster.etcd_snapshot:
    state: stored
    directory: "{{ etcd_backup_directory }}"
    path: "{{ kubeops_backup_result.snapshot | default(omit, true) }}"
  register: __etcd_backup_taken

- name: Backup key
  ansible.builtin.import_tasks: share.yml

- name: Send the copies
  kubeops.cluster.node_step:
    function: etcd/etcd_backup_take.py:send
    inputs:
      shared: "{{ __etcd_backup_shared }}"
      path: "{{ __etcd_backup_taken.snapshot }}"
  vars: {__etcd_backup_prune: true}
  register: __etcd_backup_result

- name: Result
  ansible.builtin.import_tasks: result.yml
  when: __etcd_backup_result.snapshot is truthy
