# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Wait until the node and the agents of its pod network are ready
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: wait_for_node
      settings:
        node: "{{ __migrate_cluster_node }}"
        plugin: "{{ 'cilium' if __migrate_cluster_proxy else __migrate_cluster_network.plugin | default('') }}"
        timeout: "{{ cluster_verify_timeout }}"
