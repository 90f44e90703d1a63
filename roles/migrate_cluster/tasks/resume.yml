# SPDX-License-Identifier: GPL-3.0-or-later
# Such a node may be broken, so it comes before the gates of the plan. It gets only values that the record has, and so
# were approved.
---
- name: Create Nodes that an interrupted run has deleted
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options: {step: restore_nodes}
  run_once: true

- name: Finish the nodes that are half changed, one at a time
  ansible.builtin.include_tasks: resume_node.yml
  loop: "{{ __migrate_cluster_plan.pending }}"
  loop_control:
    loop_var: __migrate_cluster_host
  when: inventory_hostname == __migrate_cluster_host

- name: Observe again
  ansible.builtin.import_tasks: observe.yml
