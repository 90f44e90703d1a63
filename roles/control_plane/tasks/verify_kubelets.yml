# SPDX-License-Identifier: GPL-3.0-or-later
# For create_cluster, once the role kubelet_serving has seen every kubelet serve a signed certificate.
---
- name: Observe the node, which may have joined in this run
  kubeops.cluster.node_facts:

- name: Make the API servers verify kubelets, one at a time
  ansible.builtin.include_tasks: turn.yml
  vars: {__control_plane_kubelets_signed: true}
  loop: "{{ ansible_play_hosts | select('in', groups['control_plane']) | list }}"
  loop_control:
    loop_var: __control_plane_turn
