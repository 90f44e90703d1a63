# SPDX-License-Identifier: GPL-3.0-or-later
---
# The kinds of change that this node needs, and the settings of each kind.
__migrate_cluster_due: "{{ __migrate_cluster_plan.due[inventory_hostname] | default([]) }}"
__migrate_cluster_network: "{{ __migrate_cluster_plan.settings.network | default({}) }}"
__migrate_cluster_proxy: "{{ __migrate_cluster_plan.settings.kube_proxy | default({}) }}"
__migrate_cluster_runtime: "{{ __migrate_cluster_plan.settings.runtime | default({}) }}"
__migrate_cluster_driver: "{{ __migrate_cluster_plan.settings.cgroup_driver.driver | default('') }}"
__migrate_cluster_node: "{{ __migrate_cluster_node_state.state.name }}"
