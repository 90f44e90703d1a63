# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Gather node facts
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Configure the node
  ansible.builtin.import_tasks: converge.yml

- name: Set labels and taints
  kubeops.cluster.node_step:
    function: create/cluster.py:metadata
    inputs:
      verified_later: "{{ __cluster_verify_follows | default(false) }}"
  run_once: true

# create_cluster approves them for all nodes at once.
- name: Approve the kubelet's serving certificate
  ansible.builtin.include_role: {name: kubeops.cluster.kubelet_serving}
  when: not __cluster_verify_follows | default(false)
