# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Contact the control planes
  ansible.builtin.ping:

- name: Read whether metrics-server can verify kubelets
  ansible.builtin.include_role: {name: kubeops.cluster.preflight, tasks_from: read_live}
  vars: {__preflight_live_quiet: true}
  when: "'metrics-server' in kubeops_extra_addons | default([], true) | string"

- name: Load and verify the add-ons
  kubeops.cluster.role_plan: {function: "create/addons.py:plan"}
  register: __addons
  run_once: true

- name: Require approval
  ansible.builtin.include_tasks: plan.yml
  when: kubeops_approvers | default('') is truthy or kubeops_approval_scope | default('standard', true) != 'standard'

- name: Process the add-ons in order
  ansible.builtin.include_tasks: batch.yml
  loop: "{{ __addons.batches }}"
  loop_control:
    loop_var: __addons_batch
    index_var: __addons_index
    label: "{{ __addons_batch.label }}"
  run_once: true
