# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Take the cluster lock
  # Runs on the controller, which calls nodes: nodes/maintenance.py:lock
  kubeops.cluster.node_step: {name: lock}
  register: __maintain_etcd_locked
  run_once: true

- name: Return API servers that an interrupted run left out of the load balancers
  # Runs on the controller, which calls nodes: nodes/maintenance.py:resume
  kubeops.cluster.node_step: {name: resume_maintenance}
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
  # Runs on the controller, which calls nodes: etcd/maintain_etcd.py:verify
  kubeops.cluster.node_step: {name: maintain_etcd_verify}
  run_once: true

- name: Release the cluster lock
  # Runs on the controller, which calls nodes: nodes/maintenance.py:unlock
  kubeops.cluster.node_step: {name: unlock}
  run_once: true
