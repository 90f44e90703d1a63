# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe the node
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Write patches for the kubelet's configuration
  kubeops.cluster.node_step:
    name: worker_files

- name: Join as a worker
  kubeops.cluster.node_step:
    name: worker_join
  when: ansible_facts.kubeops_node.kubernetes.state != 'complete'

- name: Apply changed settings of the kubelet
  kubeops.cluster.node_step:
    name: worker_settings
  when: ansible_facts.kubeops_node.kubernetes.state == 'complete'

- name: Harden the files of the node
  kubeops.cluster.node_step:
    name: worker_hardening

- name: Labels and taints
  kubeops.cluster.node_step:
    name: metadata
  run_once: true
