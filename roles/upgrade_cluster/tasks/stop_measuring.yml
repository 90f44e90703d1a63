# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop measuring API availability
  kubeops.cluster.api_probe:
    state: stopped
  delegate_to: "{{ __upgrade_cluster_run.probe_host | default(omit) }}"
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
