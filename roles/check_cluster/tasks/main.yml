# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Validate the thresholds
  kubeops.cluster.role_plan:
    function: health/check.py:begin
  run_once: true
  register: __check_cluster_begin

- name: Observe the node
  ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: observe}

- name: Use the version that the cluster runs if the inventory has none
  when: kubeops_version is not defined
  block:
    - name: Read the version of the control planes
      kubeops.cluster.role_plan: {function: "health/check.py:running_version"}
      run_once: true
      register: __check_cluster_version

    # It has no prefix of this role, because the defaults of the other roles read it.
    - name: Set kubeops_version  # noqa: var-naming[no-role-prefix]
      ansible.builtin.set_fact:
        kubeops_version: "{{ __check_cluster_version.version }}"

- name: Check whether Kubespray manages the cluster, or a migration is unfinished
  kubeops.cluster.role_plan: {function: "health/check.py:ownership"}
  run_once: true
  register: __check_cluster_owner

- name: Load the role variables without comparing
  ansible.builtin.import_role: {name: kubeops.cluster.cluster_plan, tasks_from: variables}
  when: not __check_cluster_owner.compares

- name: Compare with the inventory
  ansible.builtin.import_role: {name: kubeops.cluster.cluster_plan, tasks_from: compare}
  when: __check_cluster_owner.compares

- name: Check the cluster as a whole
  kubeops.cluster.node_step:
    function: health/check.py:cluster_options
  run_once: true
  register: __check_cluster_whole
  # An error becomes a finding in the result below.
  failed_when: false

- name: Start test pods if requested, or if the pod network differs from the inventory
  kubeops.cluster.node_step:
    function: health/check.py:start_pods
    inputs:
      plan: "{{ __cluster_plan | default({}) }}"
      cluster_health: "{{ __check_cluster_whole }}"
  run_once: true
  register: __check_cluster_pods

- name: Check the node
  kubeops.cluster.node_step:
    function: health/check.py:node
    per_host: {clusters: __check_cluster_whole, started: __check_cluster_pods}
  register: __check_cluster_node
  # An error becomes a finding in the result below.
  failed_when: false

- name: Remove the test pods
  kubeops.cluster.node_step:
    function: health/pod_test.py:remove
    inputs: {started: "{{ __check_cluster_pods }}"}
  run_once: true

- name: Look for package updates and pending reboots
  kubeops.cluster.node_step: {function: "health/patches.py:facts"}
  register: __check_cluster_pending
  # An error becomes the status unknown in the table below.
  failed_when: false

- name: Compare the running versions with the newest
  kubeops.cluster.node_step:
    function: health/patches.py:table
    inputs:
      owner: "{{ __check_cluster_owner }}"
      cluster_health: "{{ __check_cluster_whole }}"
    per_host: {pending: __check_cluster_pending}
  run_once: true
  register: __check_cluster_patches

- name: Show the result of each check, and what is wrong
  kubeops.cluster.role_plan:
    function: health/check.py:report
    inputs:
      start: "{{ __check_cluster_begin }}"
      owner: "{{ __check_cluster_owner }}"
      plan: "{{ __cluster_plan | default({}) }}"
      cluster_health: "{{ __check_cluster_whole }}"
      patches: "{{ __check_cluster_patches }}"
    per_host: {node_health: __check_cluster_node, started: __check_cluster_pods}
  run_once: true
  register: __check_cluster

- name: Result - name the checks that are not ok
  kubeops.cluster.role_plan:
    function: health/closing.py:checked
    inputs: {checks: "{{ __check_cluster.data.checks }}"}
  run_once: true

- name: Fail if a check reaches check_cluster_fail_on
  ansible.builtin.assert:
    that: __check_cluster.due | length == 0
    fail_msg: "{{ __check_cluster.due | join('; ') }}"
    quiet: true
  run_once: true
