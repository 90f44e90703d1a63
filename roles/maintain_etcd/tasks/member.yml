# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "Defragment {{ __maintain_etcd_turn.member }}"
  kubeops.cluster.node_step:
    function: etcd/maintain_etcd.py:defragment
    inputs: {turn: "{{ __maintain_etcd_turn }}", alarm: "{{ __maintain_etcd.alarm }}"}
  when: inventory_hostname == __maintain_etcd_turn.host
  # A member that fails here may be down, so no other one must follow.
  any_errors_fatal: true
