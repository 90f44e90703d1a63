# SPDX-License-Identifier: GPL-3.0-or-later
# Before the hosts in __reset_node_wiped are reset, the newest backup must exist somewhere else.
---
- name: Find backups that only these machines have
  kubeops.cluster.node_step:
    function: nodes/last_backups.py:compare
    inputs: {wiped: "{{ __reset_node_wiped }}"}
  register: __reset_node_backups
  run_once: true

- name: Keep the newest backup
  when: __reset_node_backups.only | length > 0 and not ansible_check_mode
  any_errors_fatal: true
  block:
    - name: Take a backup on a remaining node
      ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: take}
      vars:
        __etcd_backup_hosts: "{{ __reset_node_backups.takers }}"
        __etcd_backup_strict: false
        __etcd_backup_required: false
      when: __reset_node_backups.takers | length > 0

    - name: Find backups that it does not replace
      kubeops.cluster.role_plan:
        function: nodes/last_backups.py:to_copy
        inputs:
          only: "{{ __reset_node_backups.only }}"
          taken: "{{ __etcd_backup_result if __reset_node_backups.takers else {} }}"
      register: __reset_node_copies
      run_once: true

    - name: Copy them to the controller
      ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: to_controller}
      vars:
        __etcd_backup_source: "{{ __reset_node_backup }}"
        __etcd_backup_controller_directory: "{{ __reset_node_copies.directory }}"
      loop: "{{ __reset_node_copies.paths[inventory_hostname] | default([]) }}"
      loop_control: {loop_var: __reset_node_backup}
