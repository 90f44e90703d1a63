# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove the old runtime's settings
  kubeops.cluster.migration:
    step: clean_runtime
    settings: "{{ __migrate_cluster_runtime.hosts[inventory_hostname] }}"
  when: inventory_hostname in __migrate_cluster_runtime.hosts
