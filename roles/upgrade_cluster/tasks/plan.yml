# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the remaining upgrade
  ansible.builtin.include_role:
    name: kubeops.cluster.plan_upgrade
    tasks_from: "{{ __upgrade_cluster_plan }}"
  vars:
    plan_upgrade_workers_at_once: "{{ upgrade_cluster_at_once }}"
    plan_upgrade_max_unavailable: "{{ upgrade_cluster_max_unavailable }}"
    plan_upgrade_canary: "{{ upgrade_cluster_canary }}"
    plan_upgrade_groups: "{{ upgrade_cluster_groups }}"

# plan_upgrade_dest and plan_upgrade_fail let a plan pass that refuses; an upgrade never does.
- name: Refuse an unsafe upgrade
  kubeops.cluster.role_plan: {function: "upgrade/refused_plan.py:refuse"}
  run_once: true
  when: not plan_upgrade_result.allowed
