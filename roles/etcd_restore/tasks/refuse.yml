# SPDX-License-Identifier: GPL-3.0-or-later
---
# Unreachable hosts leave the run here, and a later task names them.
- name: Contact the hosts
  ansible.builtin.ping:
  any_errors_fatal: false

- name: Show which cluster this is
  kubeops.cluster.cluster_identity:
    name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  register: __etcd_restore_identity
  run_once: true

- name: Require the cluster's name, a snapshot and every host
  kubeops.cluster.role_plan:
    function: etcd/etcd_restore.py:refuse_request
    inputs:
      identity: "{{ __etcd_restore_identity }}"
  run_once: true

- name: Inspect the etcd data directories
  kubeops.cluster.etcd_data_facts:
    data_dir: "{{ __etcd_restore_options.data_dir }}"
    static_pod: "{{ __etcd_restore_options.static_pod }}"
    directory: "{{ etcd_restore_snapshot_directory }}"
    cluster_name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  vars:
    __etcd_restore_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd_restore.py:disk') }}"
  register: __etcd_restore_disk

- name: Compare names, addresses and directories with those of the members
  kubeops.cluster.role_plan:
    function: etcd/etcd_restore.py:refuse_data_dir
    inputs:
      found: "{{ __etcd_restore_disk }}"

- name: Find reinstalled hosts
  ansible.builtin.include_tasks: bare.yml

- name: Check the certificates
  kubeops.cluster.cert_check:
    groups: "{{ __etcd_restore_options.groups }}"
    served: false
  vars:
    __etcd_restore_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_restore.py:certificates',
                bare=__etcd_restore.bare) }}
  when: __etcd_restore_options | length > 0
  register: __etcd_restore_checked

- name: Refuse unusable certificates
  kubeops.cluster.role_plan:
    function: etcd/etcd_restore.py:refuse_unfit
    inputs:
      checked: "{{ __etcd_restore_checked }}"
  when: __etcd_restore_checked is not skipped

- name: Get the snapshot
  ansible.builtin.include_role: {name: kubeops.cluster.etcd_fetch}
  vars:
    __etcd_fetch_snapshot: "{{ __etcd_restore_requested }}"

- name: Find other snapshots on the controller
  kubeops.cluster.etcd_data_facts:
    data_dir: ""
    directory: "{{ item }}"
    cluster_name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  loop: >-
    {{ [etcd_fetch_result.path | dirname,
        etcd_backup_controller_directory | default(lookup('kubeops.cluster.output_path', 'snapshots'))] | select | unique }}
  register: __etcd_restore_controller
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
  run_once: true

- name: Get the cluster's backup key from a control plane node, for this run
  kubeops.cluster.node_step: {function: "etcd/etcd_backup_share.py:borrow"}
  run_once: true
  when: etcd_fetch_result.path.endswith(('.age', '.enc'))

- name: Find the snapshot's key
  kubeops.cluster.role_plan:
    function: etcd/etcd_restore.py:find_key
    inputs:
      path: "{{ etcd_fetch_result.path }}"
  register: __etcd_restore_key
  run_once: true

- name: Verify the snapshot and its cluster
  kubeops.cluster.etcd_snapshot:
    state: verified
    path: "{{ etcd_fetch_result.path }}"
    decryption_file: "{{ __etcd_restore_key.file }}"
    without_hash: "{{ etcd_restore_without_hash }}"
    expect_kubernetes_uid: "{{ __etcd_restore_options.expect_kubernetes_uid }}"
    expect_kubernetes_cas: "{{ __etcd_restore_options.expect_kubernetes_cas }}"
  vars:
    ansible_become: false
    __etcd_restore_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_restore.py:verification',
                identity=__etcd_restore_identity, per_host={'disks': '__etcd_restore_disk'}) }}
  register: __etcd_restore_verified
  delegate_to: localhost
  become: false
  run_once: true

- name: Refuse a snapshot of another cluster, or one that is not the newest
  kubeops.cluster.role_plan:
    function: etcd/etcd_restore.py:refuse_snapshot
    inputs:
      fetched: "{{ etcd_fetch_result }}"
      verified: "{{ __etcd_restore_verified }}"
      identity: "{{ __etcd_restore_identity }}"
      controller: "{{ __etcd_restore_controller.results }}"
    per_host:
      disks: __etcd_restore_disk
  register: __etcd_restore_snapshot
  run_once: true

- name: Find etcd's endpoints in the inventory and in the snapshot
  kubeops.cluster.role_plan:
    function: etcd/unlisted_members.py:question
    inputs:
      path: "{{ etcd_fetch_result.path }}"
  register: __etcd_restore_question
  run_once: true

- name: Ask whether etcd has a quorum
  kubeops.cluster.etcd_snapshot:
    endpoints: "{{ __etcd_restore_endpoints }}"
    ca_file: "{{ __etcd_restore_question.ca_file }}"
    cert_file: "{{ __etcd_restore_question.cert_file }}"
    key_file: "{{ __etcd_restore_question.key_file }}"
  loop: "{{ __etcd_restore_question.endpoint_lists[inventory_hostname] | default([]) }}"
  loop_control:
    loop_var: __etcd_restore_endpoints
  when: __etcd_restore.stacked or __etcd_restore.unit
  register: __etcd_restore_asked
  check_mode: true
  changed_when: false
  # Before a restore, etcd is often down.
  failed_when: false

- name: Refuse to create a second cluster
  kubeops.cluster.role_plan:
    function: etcd/unlisted_members.py:refuse
    per_host: {asked: __etcd_restore_asked}
  run_once: true
