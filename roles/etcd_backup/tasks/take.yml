# SPDX-License-Identifier: GPL-3.0-or-later
# Takes one backup, from any play. vars/main.yml lists what a caller can set.
---
- name: Backup key
  ansible.builtin.import_tasks: share.yml

- name: Take a backup, test it, and send its copies
  kubeops.cluster.node_step:
    function: etcd/etcd_backup_take.py:take
    inputs: {shared: "{{ __etcd_backup_shared }}"}
  register: __etcd_backup_result
  run_once: true

- name: Print the backup in one line
  ansible.builtin.debug:
    msg: "{{ __etcd_backup_result.line }}"
  run_once: true
  when: __etcd_backup_result.snapshot is truthy

- name: Fail if the test restore could not run, or a copy failed
  ansible.builtin.fail:
    msg: "{{ __etcd_backup_result.failures | join(' ') }}"
  run_once: true
  when: __etcd_backup_strict and __etcd_backup_required and __etcd_backup_result.failures is truthy
