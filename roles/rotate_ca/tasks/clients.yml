# SPDX-License-Identifier: GPL-3.0-or-later
---
# The old certificate stops working when the old CA is dropped.
- name: Continue the measurement with the new admin certificate
  kubeops.cluster.api_probe:
    state: running
    server: "{{ kubeops_endpoint | default('', true) }}"
    hours: 72
  delegate_to: "{{ __rotate_ca_probe_host }}"
  when: rotate_ca_stage == 'moved' and inventory_hostname == ansible_play_hosts_all[0]

- name: Compare with the error budget
  kubeops.cluster.api_probe:
    state: asked
    budget: "{{ rotate_ca_error_budget }}"
  delegate_to: "{{ __rotate_ca_probe_host }}"
  run_once: true
  when: __rotate_ca_now.due and rotate_ca_stage != 'made'  # which changes nothing that is in use

- name: Report API availability
  ansible.builtin.include_tasks: report.yml
  when: rotate_ca_stage == 'finished'
