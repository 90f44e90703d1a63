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
    - __upgrade_cluster_hop_begun

- name: Fail if nodes are left and upgrade_cluster_fail_after_window is set
  ansible.builtin.fail:
    msg: "{{ __upgrade_cluster_next.closed }}"
  run_once: true
  any_errors_fatal: true
  when: upgrade_cluster_fail_after_window | bool

# end_play skips the `always` sections of main.yml, so their tasks are repeated here.
- name: Stop measuring API availability
  kubeops.cluster.api_probe:
    state: stopped
  delegate_to: "{{ __upgrade_cluster_run.probe_host }}"
  run_once: true
  register: __upgrade_cluster_probe

- name: Summarize the measurement
  kubeops.cluster.role_plan:
    function: upgrade/upgrade.py:api_seen
    inputs:
      probe: "{{ __upgrade_cluster_probe }}"
      run: "{{ __upgrade_cluster_run }}"
  run_once: true
  register: __upgrade_cluster_clients

- name: Report API availability
  ansible.builtin.debug:
    msg: "{{ __upgrade_cluster_clients.text }}"
  run_once: true

- name: Release the cluster lock
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:unlock"}
  run_once: true

- name: Report the nodes that are left
  ansible.builtin.debug:
    msg: "{{ __upgrade_cluster_next.closed }} Run the same playbook again then."
  run_once: true

- name: End the play
  ansible.builtin.meta: end_play
