# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Result - print the backup in one line
  ansible.builtin.debug:
    msg: "{{ __etcd_backup_result.line }}"

- name: Report the result to workflows
  kubeops.cluster.role_plan:
    function: etcd/etcd_backup.py:outcome
    inputs: {taken: "{{ __etcd_backup_result }}"}

- name: Fail if the test restore could not run, or a copy failed
  ansible.builtin.fail:
    msg: "{{ __etcd_backup_result.failures | join(' ') }}"
  when: __etcd_backup_result.failures is truthy
