# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find the symptoms
  ansible.builtin.import_tasks: collect.yml

- name: Compare what fails
  ansible.builtin.include_tasks: compare.yml
  when: __diagnose_cluster_suspects.waits_until | length == 0 and __diagnose_cluster_suspects.settings

# Only now, because stopping them keeps the nodes busy.
- name: Remove the test pods
  kubeops.cluster.node_step:
    function: health/pod_test.py:remove
    inputs: {started: "{{ __diagnose_cluster_pods }}"}
  run_once: true
  when: __diagnose_cluster_suspects.waits_until | length == 0

- name: Look again while hosts are starting
  ansible.builtin.include_tasks: again.yml
  when: __diagnose_cluster_suspects.waits_until | length > 0
