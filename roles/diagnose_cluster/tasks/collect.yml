# SPDX-License-Identifier: GPL-3.0-or-later
# An unreachable host is a finding, so it does not fail the run.
---
- name: Collect evidence
  ansible.builtin.import_tasks: evidence.yml

- name: Check that a control plane node has read the whole cluster
  kubeops.cluster.role_plan:
    function: health/diagnosis.py:substitute
    per_host: {collected: __diagnose_cluster_evidence}
  register: __diagnose_cluster_substitute
  run_once: true

- name: Let another one read it
  ansible.builtin.include_tasks: evidence.yml
  when: inventory_hostname == __diagnose_cluster_substitute.host

- name: Load the variables of the test pods
  ansible.builtin.include_role: {name: kubeops.cluster.cluster_verify, tasks_from: variables, public: true}
  run_once: true

- name: Start test pods on each node
  kubeops.cluster.node_step:
    function: health/diagnosis.py:start_pods
    options:
      after_outage: "{{ __diagnose_cluster_after_outage }}"
      again: "{{ __diagnose_cluster_suspects.waits_until | default('') | length > 0 }}"
    per_host: {collected: __diagnose_cluster_evidence, started: __diagnose_cluster_pods}
  register: __diagnose_cluster_pods
  run_once: true

- name: Test DNS, Service and pod connectivity
  kubeops.cluster.node_step:
    function: health/diagnosis.py:paths
    inputs: {after_outage: "{{ __diagnose_cluster_after_outage }}"}
    per_host: {collected: __diagnose_cluster_evidence, started: __diagnose_cluster_pods}
  register: __diagnose_cluster_paths
  timeout: 120
  when: __diagnose_cluster_evidence.evidence is defined
  ignore_unreachable: true
  # The other evidence must still be evaluated.
  failed_when: false

- name: Decide whether the evidence explains the test
  kubeops.cluster.role_plan:
    function: health/diagnosis.py:after_test
    inputs: {started: "{{ __diagnose_cluster_pods }}"}
    per_host: {collected: __diagnose_cluster_evidence, probed: __diagnose_cluster_paths}
  register: __diagnose_cluster_tested
  run_once: true

- name: Collect evidence again where it does not, or if the test has waited for a recovery
  ansible.builtin.include_tasks: evidence.yml
  when: __diagnose_cluster_after_outage | bool or inventory_hostname in __diagnose_cluster_tested.unexplained

- name: Find the components that fail
  kubeops.cluster.role_plan:
    function: health/repair.py:suspects
    inputs:
      repairing: "{{ __diagnose_cluster_repairing }}"
      waits_until: "{{ __diagnose_cluster_suspects.waits_until | default('') }}"
    per_host:
      collected: __diagnose_cluster_evidence
      probed: __diagnose_cluster_paths
  register: __diagnose_cluster_suspects
  run_once: true
