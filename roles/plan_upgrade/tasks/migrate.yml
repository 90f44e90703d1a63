# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Decide what the migration needs
  ansible.builtin.include_role: {name: kubeops.cluster.migrate_cluster, tasks_from: observe}

- name: Finish what an interrupted run has left half changed
  ansible.builtin.include_role: {name: kubeops.cluster.migrate_cluster, tasks_from: resume}
  when: __migrate_cluster_plan.pending | length > 0 and not ansible_check_mode

- name: Check the inventory and the nodes
  ansible.builtin.include_role: {name: kubeops.cluster.preflight, tasks_from: checks}

- name: Observe nodes and cluster
  ansible.builtin.import_tasks: observe.yml

- name: Plan the migration
  ansible.builtin.import_tasks: work.yml
  vars:
    __plan_upgrade_work: >-
      {{ lookup('kubeops.cluster.module_options', 'migration/plan.py:work', planned=__migrate_cluster_plan) }}
