# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Contact the hosts
  ansible.builtin.ping:

- name: Find snapshots on the controller
  kubeops.cluster.etcd_data_facts:
    data_dir: ""
    directory: "{{ drill_restore_directory }}"
    cluster_name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
  run_once: true
  register: __drill_restore_found

- name: Get the snapshot from the backup targets
  ansible.builtin.include_role: {name: kubeops.cluster.etcd_fetch}
  vars:
    __etcd_fetch_snapshot: "{{ kubeops_snapshot }}"
  register: __drill_restore_fetch
  when: kubeops_snapshot | default('', true) is truthy and '/' not in kubeops_snapshot and kubeops_snapshot is not file

- name: Choose the hosts and the snapshot
  kubeops.cluster.role_plan:
    function: health/drill_restore.py:chosen
    inputs:
      stored: "{{ __drill_restore_found }}"
      fetched: "{{ '' if __drill_restore_fetch is skipped else etcd_fetch_result.path }}"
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
