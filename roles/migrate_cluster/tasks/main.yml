# SPDX-License-Identifier: GPL-3.0-or-later
# The role rolling_update runs a migration, and includes these files at their places:
#
#   find_unfinished.yml  observe and decide; nodes that an interrupted run has left half changed come first
#   plan.yml             check the gates, and order the nodes
#   begin.yml            before the first node: make the cluster accept both states
#   change_node.yml      on each drained node
#   test_node.yml        before that node is uncordoned
#   finish.yml           after the last node: remove the old state
#
# Each kind of change has a directory with its part of begin.yml, change_node.yml and finish.yml.
---
- name: Load the settings that apply to upgrades too
  ansible.builtin.include_role: {name: kubeops.cluster.upgrade_cluster, tasks_from: variables, public: true}

- name: Migrate the nodes
  ansible.builtin.include_role:
    name: kubeops.cluster.rolling_update
  vars:
    __migrate_cluster_runs: true
    __rolling_update_operation: migrate_cluster
    __rolling_update_stages: [find_unfinished, begin, change_node, test_node, finish]
    __rolling_update_os_packages: false
    __rolling_update_runtime: false
    __rolling_update_reboot_if_required: false
    __rolling_update_reboot: "{{ inventory_hostname in __migrate_cluster_plan.reboots }}"
    __rolling_update_unfinished: "{{ __migrate_cluster_plan.pending }}"
    __rolling_update_begins: "{{ __migrate_cluster_plan.begins }}"
    # Until a migration has finished, the cluster does not match the inventory. Each changed node has been tested.
    __rolling_update_verifies: "{{ __migrate_cluster_outcome.finishes }}"
    # A node that is not Ready may be half changed, and work again only after this run.
    __plan_upgrade_tries_down: true
    # A migration edits the settings of the control plane itself.
    __preflight_live_quiet: true
