# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Patch the nodes in the order of an upgrade
  ansible.builtin.include_role:
    name: kubeops.cluster.upgrade_cluster
  vars:
    __upgrade_cluster_playbook: patch_nodes
    __upgrade_cluster_plan: patch
    # An extra variable overrides the public ones. It can hold work back, but must not add any to the plan.
    upgrade_cluster_os_packages: "{{ 'packages' in __patch_nodes_due }}"
    upgrade_cluster_runtime: "{{ 'runtime' in __patch_nodes_due }}"
    upgrade_cluster_reboot_if_required: "{{ __patch_nodes_may_reboot }}"
    __upgrade_cluster_os_packages: "{{ upgrade_cluster_os_packages | bool and 'packages' in __patch_nodes_due }}"
    __upgrade_cluster_runtime: "{{ upgrade_cluster_runtime | bool and 'runtime' in __patch_nodes_due }}"
    __upgrade_cluster_reboot_if_required: "{{ upgrade_cluster_reboot_if_required | bool and __patch_nodes_may_reboot }}"
    upgrade_cluster_reboot: false
    __upgrade_cluster_reboot: false
