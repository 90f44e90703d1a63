# SPDX-License-Identifier: GPL-3.0-or-later
---
# A node may fail after its turn, during the soak time or while others are changed.
- name: Read the state of the nodes
  kubeops.cluster.node_step:
    function: upgrade/dead_workers.py:readiness
    inputs:
      run: "{{ __rolling_update_run }}"
      batch: "{{ __rolling_update_batch | default([]) }}"
      all_or_none: "{{ __rolling_update_batch is undefined and __rolling_update_begins }}"
  run_once: true
  any_errors_fatal: true
  register: __rolling_update_readiness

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
