# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install podman to import images into CRI-O
  kubeops.cluster.node_step:
    name: image_importer
  when: kubernetes_packages_container_runtime == 'crio'

- name: Keep CRI-O from using podman's network for pods
  kubeops.cluster.node_step:
    name: image_importer_network
  when: kubernetes_packages_container_runtime == 'crio'

- name: Binaries, CNI plugins and images
  kubeops.cluster.node_step:
    name: bundle

- name: Observe the node
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Write the kubelet's systemd unit
  kubeops.cluster.node_step:
    name: kubelet_unit
  register: __kubernetes_packages_unit

- name: Restart the kubelet if its unit changed
  kubeops.cluster.runtime_restart:
    units: [kubelet]
  when: __kubernetes_packages_unit.restarts_due | length > 0
  throttle: 1
