# SPDX-License-Identifier: GPL-3.0-or-later
# Uploads an existing snapshot.
---
- name: Validate the backup settings
  # Decides on the controller: etcd/etcd_backup.py:refuse
  kubeops.cluster.role_plan: {role: etcd_backup_request}

# The snapshot of the previous job in a workflow, or else this host's newest.
- name: Verify the snapshot
  kubeops.cluster.etcd_snapshot:
    state: stored
    directory: "{{ etcd_backup_directory }}"
    path: "{{ kubeops_backup_result.snapshot | default(omit, true) }}"
  register: __etcd_backup_taken

- name: Select the destinations
  # Decides on the controller: etcd/etcd_backup.py:places
  kubeops.cluster.role_plan: {role: etcd_backup_places}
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
  # Decides on the controller: etcd/etcd_backup.py:outcome
  kubeops.cluster.role_plan:
    role: etcd_backup_outcome
    inputs:
      taken: "{{ __etcd_backup_taken }}"
      failures: "{{ __etcd_backup.unproven + __etcd_backup_failed }}"

- name: Fail if a copy failed
  ansible.builtin.fail:
    msg: "{{ __etcd_backup_failed | join(' ') }}"
  when: __etcd_backup_failed | length > 0
