# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that the node has booted with the wanted cgroup version
  kubeops.cluster.migration:
    step: require_cgroup_version
    settings: "{{ __migrate_cluster_plan.settings.cgroup_version[inventory_hostname] }}"
  when: "'cgroup_version' in __migrate_cluster_due"

- name: Wait for the node
  ansible.builtin.import_tasks: wait_for_node.yml

- name: Test the node with pods
  kubeops.cluster.node_step:
    function: migration/steps.py:test_node
    inputs:
      due: "{{ __migrate_cluster_plan.due }}"
      order: "{{ plan_upgrade_result.order | default({}) }}"
      batch: "{{ __rolling_update_batch }}"
      reboots: "{{ __migrate_cluster_plan.reboots }}"

- name: Check that no pod has started in the old network
  kubeops.cluster.migration:
    step: require_network
    settings: "{{ __migrate_cluster_network }}"
  when: "'network' in __migrate_cluster_due"

- name: Record that the node has passed
  kubeops.cluster.migration:
    step: mark
    settings: {kinds: []}
