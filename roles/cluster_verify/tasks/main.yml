# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Variables of the pod network
  ansible.builtin.include_role: {name: kubeops.cluster.cni, tasks_from: variables, public: true}
  run_once: true

- name: Wait for flannel and kube-proxy on Windows nodes
  # Runs windows_verify on any control plane node that responds: windows/windows_verify.py:network
  kubeops.cluster.node_step:
    name: windows_network
  run_once: true

- name: Check the cluster as a whole
  # Runs cluster_verify on any control plane node that responds: create/cluster.py:verification
  kubeops.cluster.node_step:
    name: verification
  run_once: true
  register: __cluster_verify_cluster

- name: Decide whether pods are tested
  # Decides on the controller: create/cluster.py:verification_plan
  kubeops.cluster.role_plan:
    role: cluster_verify
    inputs:
      verified: "{{ __cluster_verify_cluster }}"
      chart: "{{ __cni_chart | default({}) }}"
    per_host: {networks: __cni_result}
  run_once: true
  register: __cluster_verify

- name: Check pods across nodes
  ansible.builtin.include_tasks: pods.yml
  when:
    - __cluster_verify.pods
    - not ansible_check_mode

- name: Check the components of this control plane
  # Runs node_verify on the host: create/cluster.py:components
  kubeops.cluster.node_step:
    name: components
  when: not __cluster_verify.pods or ansible_check_mode
