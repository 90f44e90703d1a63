# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the hook after_group
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_group }}"
  when:
    - upgrade_cluster_hooks.after_group is defined
    - upgrade_cluster_group is defined

- name: Run the hook after_hop
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_hop }}"
  when:
    - upgrade_cluster_hooks.after_hop is defined
    - __rolling_update_hop_begun

- name: Fail if nodes are left and upgrade_cluster_fail_after_window is set
  ansible.builtin.fail:
    msg: "{{ __rolling_update_next.closed }}"
  run_once: true
  any_errors_fatal: true
  when: upgrade_cluster_fail_after_window | bool

# end_play skips the `always` sections of main.yml, so their tasks are repeated here.
- name: Report what clients saw
  ansible.builtin.import_tasks: report_availability.yml

- name: Release the cluster lock
  kubeops.cluster.node_step:
    function: nodes/maintenance.py:unlock
    options: {result: paused}
  run_once: true

- name: Result - report the nodes that are left
  ansible.builtin.debug:
    msg: "{{ __rolling_update_next.closed }} Run the same playbook again then."
  run_once: true

- name: End the play
  ansible.builtin.meta: end_play
