# SPDX-License-Identifier: GPL-3.0-or-later
---
# Before its haproxy stops.
- name: Hand the virtual address to another load balancer
  kubeops.cluster.virtual_address:
  when: inventory_hostname not in groups['windows_workers'] | default([])

- name: Remove Kubernetes from the machine
  ansible.builtin.include_role:
    name: kubeops.cluster.reset_node
