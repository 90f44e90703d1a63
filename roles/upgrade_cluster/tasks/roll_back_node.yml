# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "Roll back {{ __upgrade_cluster_host }}"
  ansible.builtin.include_tasks: replace_static_pods.yml
  vars:
    __upgrade_cluster_pods: {state: rolled_back, api_ready: "{{ __upgrade_cluster_versions.api_ready }}"}
  when: inventory_hostname == __upgrade_cluster_host

- name: Stop the rollback if a control plane has failed
  kubeops.cluster.role_plan: {function: "upgrade/upgrade_trial.py:require_control_planes"}
  run_once: true
