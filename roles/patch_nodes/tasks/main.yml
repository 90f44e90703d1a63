# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Load the settings that apply to upgrades too
  ansible.builtin.include_role: {name: kubeops.cluster.upgrade_cluster, tasks_from: variables, public: true}

- name: Patch the nodes
  ansible.builtin.include_role:
    name: kubeops.cluster.rolling_update
  vars:
    __rolling_update_operation: patch_nodes
    __rolling_update_stages: []
    # An extra variable overrides the public ones. It can hold work back, but must not add any to the plan.
    upgrade_cluster_os_packages: "{{ 'packages' in __patch_nodes_due }}"
    upgrade_cluster_runtime: "{{ 'runtime' in __patch_nodes_due }}"
    upgrade_cluster_reboot_if_required: "{{ __patch_nodes_may_reboot }}"
    __rolling_update_os_packages: "{{ upgrade_cluster_os_packages | bool and 'packages' in __patch_nodes_due }}"
    __rolling_update_runtime: "{{ upgrade_cluster_runtime | bool and 'runtime' in __patch_nodes_due }}"
    __rolling_update_reboot_if_required: "{{ upgrade_cluster_reboot_if_required | bool and __patch_nodes_may_reboot }}"
    upgrade_cluster_reboot: false
    __rolling_update_reboot: false
