# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Choose the member
  kubeops.cluster.etcd_snapshot:
    state: taken
    directory: "{{ upgrade_cluster_snapshot_directory }}"
    cluster_name: "{{ upgrade_cluster_name }}"
    endpoints: "{{ __upgrade_cluster_options.endpoints | default(omit) }}"
    ca_file: "{{ __upgrade_cluster_options.ca_file | default(omit) }}"
    cert_file: "{{ __upgrade_cluster_options.cert_file | default(omit) }}"
    key_file: "{{ __upgrade_cluster_options.key_file | default(omit) }}"
  vars:
    __upgrade_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:etcd_client') }}"
  check_mode: true
  changed_when: false
  delegate_to: "{{ (groups['etcd'] | default([], true) or plan_upgrade_result.order.control_planes) | first }}"
  run_once: true
  register: __upgrade_cluster_choice

- name: Find the member's host
  kubeops.cluster.role_plan:
    function: upgrade/upgrade_steps.py:snapshot_host
    inputs: {choice: "{{ __upgrade_cluster_choice }}"}
  run_once: true
  register: __upgrade_cluster_snapshot

# On the member's own host, a follower where there is one: the test restore must not slow the leader down.
- name: Take, verify and test a snapshot
  kubeops.cluster.etcd_snapshot:
    state: taken
    directory: "{{ upgrade_cluster_snapshot_directory }}"
    cluster_name: "{{ upgrade_cluster_name }}"
    member: "{{ __upgrade_cluster_choice.member.name }}"
    prove: "{{ upgrade_cluster_snapshot_prove }}"
    endpoints: "{{ __upgrade_cluster_options.endpoints | default(omit) }}"
    ca_file: "{{ __upgrade_cluster_options.ca_file | default(omit) }}"
    cert_file: "{{ __upgrade_cluster_options.cert_file | default(omit) }}"
    key_file: "{{ __upgrade_cluster_options.key_file | default(omit) }}"
  vars:
    __upgrade_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:etcd_client') }}"
  delegate_to: "{{ __upgrade_cluster_snapshot.host }}"
  run_once: true
