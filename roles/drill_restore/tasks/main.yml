# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Contact the hosts
  ansible.builtin.ping:

- name: Find snapshots on the controller
  kubeops.cluster.etcd_data_facts:
    data_dir: ""
    directory: "{{ drill_restore_directory }}"
    cluster_name: "{{ drill_restore_cluster_name }}"
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
  run_once: true
  register: __drill_restore_found

- name: Choose the hosts and the snapshot
  # Decides on the controller: health/drill_restore.py:chosen
  kubeops.cluster.role_plan:
    role: drill_restore
    inputs: {stored: "{{ __drill_restore_found }}"}
  run_once: true
  register: __drill_restore

- name: Check the available memory
  kubeops.cluster.control_plane_copy:
    state: started
    memory_mib: "{{ drill_restore_memory }}"
  check_mode: true
  delegate_to: "{{ __drill_restore.host }}"
  run_once: true

- name: Restore and measure
  ansible.builtin.include_tasks: restore.yml
  run_once: true
  when: not ansible_check_mode
