# SPDX-License-Identifier: GPL-3.0-or-later
---
# A node may fail after its turn, during the soak time or while others are changed.
- name: Read the state of the nodes
  kubeops.cluster.nodes_ready:
    nodes: "{{ __rolling_update_options.nodes }}"
  vars:
    __rolling_update_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:readiness') }}"
  run_once: true
  any_errors_fatal: true
  register: __rolling_update_readiness
  when: __rolling_update_options | length > 0

# In a block with `always`, ansible-core 2.16 lets other hosts go on after any_errors_fatal; a failed run_once stops all.
- name: Stop if too many nodes have failed or are unavailable
  kubeops.cluster.role_plan:
    function: upgrade/upgrade.py:next_turn
    inputs:
      run: "{{ __rolling_update_run }}"
      readiness: "{{ __rolling_update_readiness }}"
      batch: "{{ __rolling_update_batch | default([]) }}"
      static_pods: "{{ __rolling_update_work is defined }}"
      previous: "{{ __rolling_update_next | default({}) }}"
  run_once: true
  any_errors_fatal: true
  register: __rolling_update_next

- name: Confirm the cluster lock
  kubeops.cluster.node_step:
    function: nodes/maintenance.py:lock
    options: {progress: "{{ __rolling_update_next.progress }}"}
  run_once: true
  any_errors_fatal: true

# Not all hosts take part in a batch, so turns.yml does this for batches.
- name: Leave the rest to the next run if the maintenance window has ended
  ansible.builtin.include_tasks: stop_at_window_end.yml
  when: __rolling_update_next.closed | length > 0 and __rolling_update_batch is undefined
