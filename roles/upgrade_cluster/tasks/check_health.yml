# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Confirm the cluster lock
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:lock"}
  run_once: true
  any_errors_fatal: true

# A node may fail after its upgrade, during the soak time or while others are upgraded.
- name: Read the state of the nodes
  kubeops.cluster.nodes_ready:
    nodes: "{{ __upgrade_cluster_options.nodes }}"
  vars:
    __upgrade_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:readiness') }}"
  run_once: true
  any_errors_fatal: true
  register: __upgrade_cluster_readiness
  when: __upgrade_cluster_options | length > 0

# In a block with `always`, ansible-core 2.16 lets other hosts go on after any_errors_fatal; a failed run_once stops all.
- name: Stop if too many nodes have failed or are unavailable
  kubeops.cluster.role_plan:
    function: upgrade/upgrade.py:next_turn
    inputs:
      run: "{{ __upgrade_cluster_run }}"
      readiness: "{{ __upgrade_cluster_readiness }}"
      # What comes next: the static pods of one control plane node, the kubelets of a batch, or neither.
      control_plane: "{{ __upgrade_cluster_host | default('') }}"
      batch: "{{ __upgrade_cluster_batch | default([]) }}"
  run_once: true
  any_errors_fatal: true
  register: __upgrade_cluster_next

- name: Leave the rest to the next run if the maintenance window has ended
  ansible.builtin.include_tasks: stop_at_window_end.yml
  when: __upgrade_cluster_next.closed | length > 0
