# SPDX-License-Identifier: GPL-3.0-or-later
# For create_cluster, on the control plane nodes, once main.yml has seen every kubelet serve a signed certificate.
---
- name: Observe the node, which may have joined in this run
  kubeops.cluster.node_facts:

- name: Make the API servers verify kubelets, one at a time
  ansible.builtin.include_role: {name: kubeops.cluster.control_plane, tasks_from: turn}
  vars: {__kubelet_serving_all_signed: true}
  loop: "{{ ansible_play_hosts | select('in', groups['control_plane']) | list }}"
  loop_control:
    loop_var: __control_plane_turn
