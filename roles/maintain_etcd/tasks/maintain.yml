# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Take the cluster lock
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:lock"}
  register: __maintain_etcd_locked
  run_once: true

- name: Return API servers that an interrupted run left out of the load balancers
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:resume"}
  run_once: true
  when: __maintain_etcd_locked.interrupted

- name: Compact and defragment, one member at a time
  ansible.builtin.include_tasks: member.yml
  loop: "{{ __maintain_etcd.turns }}"
  loop_control:
    loop_var: __maintain_etcd_turn
    label: "{{ __maintain_etcd_turn.member }}"

- name: Clear the alarm
  kubeops.cluster.etcd_member:
    state: disarmed
    alarm: NOSPACE
    endpoints: "{{ __maintain_etcd_options.endpoints }}"
    ca_file: "{{ __maintain_etcd_options.ca_file }}"
    cert_file: "{{ __maintain_etcd_options.cert_file }}"
    key_file: "{{ __maintain_etcd_options.key_file }}"
  vars:
    __maintain_etcd_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/maintain_etcd.py:connection') }}"
  register: __maintain_etcd_cleared
  when: inventory_hostname == __maintain_etcd.asker
  any_errors_fatal: true

- name: Write through an API server
  kubeops.cluster.node_step: {function: "etcd/maintain_etcd.py:verify"}
  run_once: true

- name: Release the cluster lock
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:unlock", options: {result: succeeded}}
  run_once: true
