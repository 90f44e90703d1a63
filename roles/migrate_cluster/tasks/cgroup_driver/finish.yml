# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Store the cgroup driver for nodes that join or are upgraded
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: store_cgroup_driver
      settings: {driver: "{{ __migrate_cluster_driver }}"}
  run_once: true
