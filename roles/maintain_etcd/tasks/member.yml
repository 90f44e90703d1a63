# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "Defragment {{ __maintain_etcd_turn.member }}"
  # Runs on the controller, which calls nodes: etcd/maintain_etcd.py:defragment
  kubeops.cluster.node_step:
    name: maintain_etcd_member
    inputs: {turn: "{{ __maintain_etcd_turn }}", alarm: "{{ __maintain_etcd.alarm }}"}
  when: inventory_hostname == __maintain_etcd_turn.host
  # A member that fails here may be down, so no other one must follow.
  any_errors_fatal: true
