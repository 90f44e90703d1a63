# SPDX-License-Identifier: GPL-3.0-or-later
---
# Unreachable hosts leave the run here.
- name: Contact the control planes
  ansible.builtin.ping:

- name: Choose a control plane
  # Decides on the controller: upgrade/rehearsal.py:chosen
  kubeops.cluster.role_plan: {role: rehearse_upgrade}
  register: __rehearse_upgrade
  run_once: true

- name: Run the rehearsal
  ansible.builtin.include_tasks: rehearse.yml
  when: inventory_hostname == __rehearse_upgrade.host

- name: Report
  # Decides on the controller: upgrade/rehearsal.py:result
  kubeops.cluster.role_plan:
    role: rehearse_upgrade_result
    inputs: {plan: "{{ __rehearse_upgrade }}"}
    per_host: {copies: __rehearse_upgrade_found}
  register: rehearse_upgrade_result
  run_once: true
  when: not ansible_check_mode
