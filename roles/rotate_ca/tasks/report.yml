# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop measuring API availability
  kubeops.cluster.api_probe:
    state: stopped
  delegate_to: "{{ __rotate_ca_probe_host }}"
  run_once: true
  register: __rotate_ca_probe

- name: Summarize the measurement
  kubeops.cluster.role_plan:
    function: certificates/rotate_ca.py:clients
    inputs: {probe: "{{ __rotate_ca_probe }}"}
  run_once: true
  register: __rotate_ca_clients

- name: Result - report API availability
  ansible.builtin.debug:
    msg: "{{ __rotate_ca_clients.text }}"
  run_once: true
  when: __rotate_ca_probe.account | length > 0
