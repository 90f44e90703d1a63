# SPDX-License-Identifier: GPL-3.0-or-later
# Uploads an existing snapshot.
---
- name: Validate the backup settings
  kubeops.cluster.role_plan: {function: "etcd/etcd_backup.py:refuse"}

# The snapshot of the previous job in a workflow, or else this host's newest.
- name: Verify the snapshot
  kubeops.cluster.etcd_snapshot:
    state: stored
    directory: "{{ etcd_backup_directory }}"
    path: "{{ kubeops_backup_result.snapshot | default(omit, true) }}"
  register: __etcd_backup_taken

- name: Select the destinations
  kubeops.cluster.role_plan: {function: "etcd/etcd_backup.py:places"}
  register: __etcd_backup

- name: Start with an empty list of failures
  ansible.builtin.set_fact:
    __etcd_backup_failed: []

- name: Send the copies
  ansible.builtin.include_tasks: part.yml
  loop: "{{ __etcd_backup.parts }}"
  loop_control:
    loop_var: __etcd_backup_part

- name: Report the result to workflows
  kubeops.cluster.role_plan:
    function: etcd/etcd_backup.py:outcome
    inputs:
      taken: "{{ __etcd_backup_taken }}"
      failures: "{{ __etcd_backup.unproven + __etcd_backup_failed }}"

- name: Fail if a copy failed
  ansible.builtin.fail:
    msg: "{{ __etcd_backup_failed | join(' ') }}"
  when: __etcd_backup_failed | length > 0
