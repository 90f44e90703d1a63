# SPDX-License-Identifier: GPL-3.0-or-later
---
# A change of the runtime has done this already.
- name: Create the node's pods again with the wanted cgroup driver
  kubeops.cluster.migration:
    step: switch_runtime
    settings: {driver: "{{ __migrate_cluster_driver }}"}
  when: "'runtime' not in __migrate_cluster_due"
