# SPDX-License-Identifier: GPL-3.0-or-later
# Changes versions in this control plane's manifests without kubeadm, with the step __upgrade_cluster_step.
---
- name: Read which manifests have to change
  kubeops.cluster.node_step: {name: "{{ __upgrade_cluster_step }}"}
  check_mode: true
  changed_when: false
  register: __upgrade_cluster_due

- name: Run the hook before_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_node }}"
  when:
    - upgrade_cluster_hooks.before_node is defined
    - __upgrade_cluster_due.plan | length > 0

- name: Replace the static pods
  kubeops.cluster.node_step: {name: "{{ __upgrade_cluster_step }}"}
  when: __upgrade_cluster_due.plan | length > 0

- name: Run the hook after_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_node }}"
  when:
    - upgrade_cluster_hooks.after_node is defined
    - __upgrade_cluster_due.plan | length > 0
