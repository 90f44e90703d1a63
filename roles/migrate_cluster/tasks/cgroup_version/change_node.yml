# SPDX-License-Identifier: GPL-3.0-or-later
# The reboot follows when all kinds have changed the node, and test_node.yml checks its result.
---
- name: Set the cgroup version on the kernel's command line
  kubeops.cluster.migration:
    step: configure_cgroup_version
    settings: "{{ __migrate_cluster_plan.settings.cgroup_version[inventory_hostname] }}"
