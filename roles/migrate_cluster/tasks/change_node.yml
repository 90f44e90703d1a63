# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Record that the node's change has begun
  kubeops.cluster.migration:
    step: mark
    settings: {kinds: "{{ __migrate_cluster_due }}"}

- name: Change the node
  ansible.builtin.include_tasks: "{{ __migrate_cluster_kind }}/change_node.yml"
  loop: "{{ __migrate_cluster_due }}"
  loop_control:
    loop_var: __migrate_cluster_kind
  when: not ansible_check_mode
