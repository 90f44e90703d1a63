# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install the target kubeadm
  ansible.builtin.include_tasks: "programs_{{ upgrade_cluster_package_source }}.yml"
  vars:
    __upgrade_cluster_programs: [kubeadm]

- name: Check what kubeadm has to upgrade
  kubeops.cluster.node_step: {name: upgrade_kubeadm}
  check_mode: true
  changed_when: false
  register: __upgrade_cluster_due

- name: Run the hook before_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_node }}"
  when:
    - upgrade_cluster_hooks.before_node is defined
    - __upgrade_cluster_due.plan | length > 0

- name: Upgrade the control plane
  kubeops.cluster.node_step: {name: upgrade_control_plane}
  when: __upgrade_cluster_due.plan | length > 0

- name: Run the hook after_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_node }}"
  when:
    - upgrade_cluster_hooks.after_node is defined
    - __upgrade_cluster_due.plan | length > 0
