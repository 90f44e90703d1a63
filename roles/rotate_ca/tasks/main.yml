# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe the CAs of all nodes
  ansible.builtin.include_tasks: observe.yml
  when: rotate_ca_stage == 'observed'

- name: Find out what this stage does
  kubeops.cluster.role_plan:
    function: certificates/rotate_ca.py:stage
    inputs: {started: "{{ __rotate_ca_started }}"}
  register: __rotate_ca_now

- name: Refuse while pods use legacy tokens, and let clients read their new token files
  kubeops.cluster.ca_publish:
    stage: dropped
  when: __rotate_ca_now.tokens

- name: Carry out this stage
  ansible.builtin.include_tasks: "{{ __rotate_ca_now.tasks }}.yml"
  when: __rotate_ca_now.due

- name: Update the controller's copy of admin.conf
  kubeops.cluster.kubeconfig:
    dest: "{{ rotate_ca_kubeconfig_dest }}"
  when: __rotate_ca_now.copied

- name: Check API availability
  ansible.builtin.include_tasks: clients.yml
  when: __rotate_ca_now.going
