# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Validate the backup settings
  kubeops.cluster.role_plan: {function: "etcd/etcd_backup.py:refuse"}

# Unreachable hosts leave the play here, so that another host can take the snapshot. Pruning first frees space if the
# retention was lowered because the disk is full.
- name: Remove snapshots beyond the retention
  kubeops.cluster.etcd_backup:
    state: pruned
    options: "{{ __etcd_backup_options.options }}"
    kept: "{{ __etcd_backup_options.kept }}"
  vars:
    __etcd_backup_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:pruning') }}"

- name: Backup key
  ansible.builtin.import_tasks: share.yml

- name: Take a backup, test it, and send its copies
  kubeops.cluster.node_step:
    function: etcd/etcd_backup_take.py:take
    inputs: {shared: "{{ __etcd_backup_shared }}"}
  vars:
    __etcd_backup_hosts: "{{ ansible_play_hosts }}"
    __etcd_backup_prune: true
  register: __etcd_backup_result
  run_once: true

- name: Timer
  ansible.builtin.import_tasks: timer.yml

- name: Result
  ansible.builtin.import_tasks: result.yml
  when: inventory_hostname == __etcd_backup_result.host and __etcd_backup_result.snapshot is truthy
