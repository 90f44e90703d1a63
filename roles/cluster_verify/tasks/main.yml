# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Variables of the pod network
  ansible.builtin.include_role: {name: kubeops.cluster.cni, tasks_from: variables, public: true}
  run_once: true

- name: Wait for flannel and kube-proxy on Windows nodes
  kubeops.cluster.node_step:
    function: windows/windows_verify.py:network
  run_once: true

- name: Check the cluster as a whole
  kubeops.cluster.node_step:
    function: create/cluster.py:verification
  run_once: true
  register: __cluster_verify_cluster

- name: Decide whether pods are tested
  kubeops.cluster.role_plan:
    function: create/cluster.py:verification_plan
    inputs:
      verified: "{{ __cluster_verify_cluster }}"
      chart: "{{ __cni_chart | default({}) }}"
      policies: "{{ __cni_policies | default({}) }}"
    per_host: {networks: __cni_result}
  run_once: true
  register: __cluster_verify

- name: Check pods across nodes
  ansible.builtin.include_tasks: pods.yml
  when:
    - __cluster_verify.pods
    - not ansible_check_mode

- name: Wait for the NetworkPolicy controller
  kubeops.cluster.node_step:
    function: create/network_policies.py:verification
    inputs: {started: {}}
  run_once: true
  when:
    - __cni_policies.changed | default(false)
    - not __cluster_verify.pods
    - not __cluster_verify_cluster.awaits_network | default(false)

- name: Check the components of this control plane
  kubeops.cluster.node_verify:
    node_name: "{{ __cluster_verify_options.node_name }}"
  vars:
    __cluster_verify_options: "{{ lookup('kubeops.cluster.module_options', 'create/cluster.py:components') }}"
  when:
    - not __cluster_verify.pods or ansible_check_mode
    - __cluster_verify_options | length > 0

- name: Result - say what was verified
  kubeops.cluster.role_plan:
    function: health/closing.py:verified
    inputs:
      pods: "{{ __cluster_verify.pods }}"
      awaits_network: "{{ __cluster_verify_cluster.awaits_network | default(false) }}"
  run_once: true
  when: not ansible_check_mode
