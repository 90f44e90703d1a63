# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Validate the thresholds
  # Decides on the controller: health/check.py:begin
  kubeops.cluster.role_plan:
    role: check_cluster_begin
  run_once: true
  register: __check_cluster_begin

- name: Observe the node
  ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: observe}

- name: Use the version that the cluster runs if the inventory has none
  when: kubeops_version is not defined
  block:
    - name: Read the version of the control planes
      # Decides on the controller: health/check.py:running_version
      kubeops.cluster.role_plan: {role: check_cluster_version}
      run_once: true
      register: __check_cluster_version

    # It has no prefix of this role, because the defaults of the other roles read it.
    - name: Set kubeops_version  # noqa: var-naming[no-role-prefix]
      ansible.builtin.set_fact:
        kubeops_version: "{{ __check_cluster_version.version }}"

- name: Check whether Kubespray manages the cluster
  # Decides on the controller: health/check.py:ownership
  kubeops.cluster.role_plan: {role: check_cluster_owner}
  run_once: true
  register: __check_cluster_owner

- name: Load the role variables without comparing
  ansible.builtin.import_role: {name: kubeops.cluster.cluster_plan, tasks_from: variables}
  when: __check_cluster_owner.kubespray

- name: Compare with the inventory
  ansible.builtin.import_role: {name: kubeops.cluster.cluster_plan, tasks_from: compare}
  when: not __check_cluster_owner.kubespray

- name: Check the cluster as a whole
  # Runs cluster_health on any control plane node that responds: health/check.py:whole
  kubeops.cluster.node_step:
    name: cluster_health
  run_once: true
  register: __check_cluster_whole
  # An error becomes a finding in the result below.
  failed_when: false

- name: Check the node
  # Runs node_health on the host: health/check.py:node
  kubeops.cluster.node_step:
    name: node_health
    per_host: {clusters: __check_cluster_whole}
  register: __check_cluster_node
  # An error becomes a finding in the result below.
  failed_when: false

- name: Show the result of each check, and what is wrong
  # Decides on the controller: health/check.py:report
  kubeops.cluster.role_plan:
    role: check_cluster
    inputs:
      start: "{{ __check_cluster_begin }}"
      owner: "{{ __check_cluster_owner }}"
      plan: "{{ __cluster_plan | default({}) }}"
      cluster_health: "{{ __check_cluster_whole }}"
    per_host: {node_health: __check_cluster_node}
  run_once: true
  register: __check_cluster

- name: Fail if a check reaches check_cluster_fail_on
  ansible.builtin.assert:
    that: __check_cluster.due | length == 0
    fail_msg: "{{ __check_cluster.due | join('; ') }}"
    quiet: true
  run_once: true
