# SPDX-License-Identifier: GPL-3.0-or-later
# On one control plane node. __upgrade_cluster_pods says what to change.
---
- name: Read which manifests have to change
  kubeops.cluster.control_plane_version:
    state: "{{ __upgrade_cluster_pods.state }}"
    version: "{{ __upgrade_cluster_pods.version | default(omit) }}"
  check_mode: true
  changed_when: false
  register: __upgrade_cluster_due

- name: Run the hook before_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_node }}"
  when:
    - upgrade_cluster_hooks.before_node is defined
    - __upgrade_cluster_due.plan | length > 0

# The same module, in maintenance.
- name: Replace the static pods
  kubeops.cluster.node_step:
    function: upgrade/upgrade_steps.py:static_pods
    inputs:
      state: "{{ __upgrade_cluster_pods.state }}"
      version: "{{ __upgrade_cluster_pods.version | default('') }}"
      api_ready: "{{ __upgrade_cluster_pods.api_ready | default(true) }}"
      # A rollback on request has no participants.
      load_balancers: "{{ __rolling_update_run.load_balancers | default([]) }}"
  when: __upgrade_cluster_due.plan | length > 0

- name: Run the hook after_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_node }}"
  when:
    - upgrade_cluster_hooks.after_node is defined
    - __upgrade_cluster_due.plan | length > 0
