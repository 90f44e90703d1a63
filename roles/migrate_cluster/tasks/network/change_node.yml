# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Give the node's API objects the wanted network and addresses
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: switch_node
      settings: "{{ __migrate_cluster_network | combine({'node': __migrate_cluster_node}) }}"

- name: Restart the node's remaining pods in the wanted network
  kubeops.cluster.migration:
    step: switch_network
    settings: "{{ __migrate_cluster_network | combine({'node': __migrate_cluster_node}) }}"
