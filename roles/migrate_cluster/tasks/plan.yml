# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe again after half changed nodes were finished
  ansible.builtin.include_tasks: observe.yml
  when: __migrate_cluster_plan.pending | length > 0 and not ansible_check_mode

- name: Check the inventory and the nodes
  ansible.builtin.include_role: {name: kubeops.cluster.preflight, tasks_from: checks}

- name: Observe nodes and cluster
  ansible.builtin.include_role: {name: kubeops.cluster.plan_upgrade, tasks_from: observe}

- name: Check Cilium's chart and its release
  kubeops.cluster.node_step:
    function: migration/cilium_release.py:check
    inputs: {replaces_proxy: "{{ __migrate_cluster_proxy | length > 0 }}"}
  run_once: true
  when:
    - __migrate_cluster_proxy | length > 0 or __migrate_cluster_network.plugin | default('') == 'cilium'
    - __migrate_cluster_plan.findings | selectattr('level', 'eq', 'error') | list | length == 0

- name: Plan the migration
  ansible.builtin.include_role: {name: kubeops.cluster.plan_upgrade, tasks_from: work}
  vars:
    __plan_upgrade_work: >-
      {{ lookup('kubeops.cluster.module_options', 'migration/plan.py:work', planned=__migrate_cluster_plan) }}
