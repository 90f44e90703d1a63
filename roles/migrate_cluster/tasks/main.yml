# SPDX-License-Identifier: GPL-3.0-or-later
# The role upgrade_cluster runs a migration, and includes these files at their places:
#
#   observe.yml      before its plan: observe the nodes and the cluster, and decide
#   resume.yml         first finish the nodes that an interrupted run has left half changed
#   begin.yml        before the first node: make the cluster accept both states
#   change_node.yml  on each drained node
#   test_node.yml    before that node is uncordoned
#   finish.yml       after the last node: remove the old state
#
# Each kind of change has a directory with its part of begin.yml, change_node.yml and finish.yml.
---
- name: Migrate the nodes in the order of an upgrade
  ansible.builtin.include_role:
    name: kubeops.cluster.upgrade_cluster
  vars:
    __migrate_cluster_runs: true
    __upgrade_cluster_playbook: migrate_cluster
    __upgrade_cluster_plan: migrate
    __upgrade_cluster_os_packages: false
    __upgrade_cluster_runtime: false
    __upgrade_cluster_reboot_if_required: false
    __upgrade_cluster_reboot: "{{ inventory_hostname in __migrate_cluster_plan.reboots }}"
    # A migration edits the settings of the control plane itself.
    __preflight_live_quiet: true
