# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Wait until the API servers read and write
  kubeops.cluster.static_pods:
    state: verified
    names: []
    timeout: "{{ start_cluster_timeout }}"
  when: "'control_plane' in group_names"

- name: Update the controller's copy of admin.conf
  kubeops.cluster.kubeconfig:
    dest: "{{ __start_cluster_kubeconfig }}"
  run_once: true
  when:
    - __start_cluster_plan.expired | select('in', groups['control_plane']) | list | length > 0
    - __start_cluster_kubeconfig is truthy

- name: Read settings that the inventory does not have
  ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: live_settings}
  vars: {__preflight_live_quiet: true}

- name: Approve the kubelets' serving certificates
  ansible.builtin.include_role: {name: kubeops.cluster.kubelet_serving}
  when: __start_cluster_plan.expired | length > 0

- name: Set the deadline for the pods
  kubeops.cluster.role_plan:
    function: power/start_cluster.py:deadline
  register: __start_cluster_deadline
  run_once: true

- name: Wait until the pods are ready
  kubeops.cluster.node_power:
    state: ready
    degraded: "{{ __start_cluster_plan.degraded }}"
    timeout: "{{ __start_cluster_options.timeout }}"
  vars:
    __start_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'power/start_cluster.py:remaining', until=__start_cluster_deadline) }}
  register: __start_cluster_pods
  when: __start_cluster_seen.node_name | length > 0

- name: Check nodes, components, etcd and DNS
  ansible.builtin.include_role: {name: kubeops.cluster.cluster_verify}
  vars:
    # The inventory may already have the version of the next upgrade.
    cluster_verify_version: ""
    cluster_verify_depth: quick
    cluster_verify_timeout: "{{ start_cluster_timeout }}"

- name: Test the cluster with pods
  ansible.builtin.include_role: {name: kubeops.cluster.cluster_verify, tasks_from: try_pods}
  vars: {__cluster_verify_done: the cluster has started}

- name: Wait until storage is healthy
  kubeops.cluster.node_drain:
    state: settled
    batches: []
    wait_for: "{{ upgrade_cluster_wait_for | default(omit) }}"
    wait_timeout: "{{ start_cluster_timeout }}"
  # It may stay degraded while a machine is missing. Check mode only warns.
  check_mode: "{{ __start_cluster_plan.degraded }}"
  run_once: true

- name: Result - say whether the cluster is running
  kubeops.cluster.role_plan:
    function: power/start_cluster.py:summary
    inputs: {absent: "{{ __start_cluster_machines.absent }}"}
    per_host: {waited: __start_cluster_pods}
  run_once: true
