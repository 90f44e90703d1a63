# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that the test with pods passes before any change
  kubeops.cluster.node_step:
    function: migration/steps.py:test_node
    inputs:
      due: "{{ __migrate_cluster_plan.due }}"
      order: "{{ plan_upgrade_result.order }}"
      batch: []
      changed: false
  run_once: true
  # After an interruption, the run may be the way back from a broken state.
  when: not ansible_check_mode and not __migrate_cluster_state.state.record

- name: Record the migration
  kubeops.cluster.migration:
    step: record
    settings: "{{ __migrate_cluster_plan.records.begin }}"
  when: inventory_hostname in groups['control_plane']

- name: Make the cluster accept both states
  ansible.builtin.include_tasks: "{{ __migrate_cluster_kind }}/begin.yml"
  loop: "{{ __migrate_cluster_plan.kinds }}"
  loop_control:
    loop_var: __migrate_cluster_kind
  when: not ansible_check_mode

- name: Record that the cluster accepts both states
  kubeops.cluster.migration:
    step: record
    settings: "{{ __migrate_cluster_plan.records.nodes }}"
  when: inventory_hostname in groups['control_plane']
