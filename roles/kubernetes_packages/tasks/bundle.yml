# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Binaries, CNI plugins and images
  kubeops.cluster.node_step:
    name: bundle

- name: Observe the node
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Unit of the kubelet
  kubeops.cluster.node_step:
    name: kubelet_unit
  register: __kubernetes_packages_unit

- name: Restart the kubelet on its changed unit
  kubeops.cluster.runtime_restart:
    units: [kubelet]
  when: __kubernetes_packages_unit.restarts_due | length > 0
  throttle: 1
