# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop measuring API availability
  kubeops.cluster.api_probe:
    state: stopped
  delegate_to: "{{ __rolling_update_run.probe_host }}"
  run_once: true
  register: __rolling_update_probe

- name: Summarize the measurement
  kubeops.cluster.role_plan:
    function: upgrade/upgrade.py:api_seen
    inputs:
      probe: "{{ __rolling_update_probe }}"
      run: "{{ __rolling_update_run }}"
  run_once: true
  register: __rolling_update_clients

- name: Result - report API availability
  ansible.builtin.debug:
    msg: "{{ __rolling_update_clients.text }}"
  run_once: true
