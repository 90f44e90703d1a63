# SPDX-License-Identifier: GPL-3.0-or-later
---
# Unreachable hosts leave the run here, and a later task names them.
- name: Contact the hosts
  ansible.builtin.ping:
  any_errors_fatal: false

- name: Show which cluster this is
  kubeops.cluster.cluster_identity:
    name: "{{ etcd_restore_cluster_name }}"
  register: __etcd_restore_identity
  run_once: true

- name: Require the cluster's name, a snapshot and every host
  kubeops.cluster.role_plan: {role: etcd_restore_request}

- name: Inspect the etcd data directories
  kubeops.cluster.node_step: {name: etcd_restore_disk}
  register: __etcd_restore_disk

- name: Compare names, addresses and directories with those of the members
  kubeops.cluster.role_plan: {role: etcd_restore_settings}

- name: Find reinstalled hosts
  ansible.builtin.include_tasks: bare.yml

- name: Refuse unusable certificates
  kubeops.cluster.node_step: {name: etcd_restore_certificates}

- name: Find other snapshots on the controller
  kubeops.cluster.etcd_data_facts:
    data_dir: ""
    directory: "{{ item }}"
    cluster_name: "{{ etcd_restore_cluster_name }}"
  loop: >-
    {{ [etcd_restore_snapshot | dirname,
        etcd_backup_controller_directory | default(lookup('kubeops.cluster.output_path', 'snapshots'))] | select | unique }}
  register: __etcd_restore_controller
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
  run_once: true

- name: Verify the snapshot and its cluster
  kubeops.cluster.node_step: {name: etcd_restore_verification}
  register: __etcd_restore_verified
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
  run_once: true

- name: Refuse a snapshot of another cluster, or one that is not the newest
  kubeops.cluster.role_plan: {role: etcd_restore_snapshot}
  register: __etcd_restore_snapshot
  run_once: true
