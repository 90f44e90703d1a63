# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Patch the nodes in the order of an upgrade
  ansible.builtin.include_role:
    name: kubeops.cluster.upgrade_cluster
  vars:
    __upgrade_cluster_playbook: patch_nodes
    __upgrade_cluster_plan: patch
    __upgrade_cluster_os_packages: "{{ 'packages' in __patch_nodes_due }}"
    __upgrade_cluster_runtime: "{{ 'runtime' in __patch_nodes_due }}"
    # Packages may ask for a reboot when they are installed.
    __upgrade_cluster_reboot: false
    __upgrade_cluster_reboot_if_required: "{{ 'reboots' in (patch_nodes_only or ['reboots']) }}"
