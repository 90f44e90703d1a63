# SPDX-License-Identifier: GPL-3.0-or-later
# An unfinished node gets only values that the record has, and so were approved.
---
- name: Decide what the migration needs
  ansible.builtin.import_tasks: observe.yml

- name: Create Nodes that an interrupted run has deleted
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options: {step: restore_nodes}
  run_once: true
  when: __migrate_cluster_plan.pending | length > 0 and not ansible_check_mode
