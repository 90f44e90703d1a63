# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "Roll back {{ __upgrade_cluster_host }}"
  ansible.builtin.include_tasks: static_pods.yml
  vars:
    __upgrade_cluster_step: upgrade_rollback
  when: inventory_hostname == __upgrade_cluster_host

- name: Stop the rollback if a control plane has failed
  kubeops.cluster.role_plan: {role: upgrade_cluster_control_planes}
  run_once: true
