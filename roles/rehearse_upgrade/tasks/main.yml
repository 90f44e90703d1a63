# SPDX-License-Identifier: GPL-3.0-or-later
---
# Unreachable hosts leave the run here.
- name: Contact the control planes
  ansible.builtin.ping:

- name: Choose a control plane
  kubeops.cluster.role_plan: {function: "upgrade/rehearsal.py:chosen"}
  register: __rehearse_upgrade
  run_once: true

- name: Run the rehearsal
  ansible.builtin.include_tasks: rehearse.yml
  when: inventory_hostname == __rehearse_upgrade.host

- name: Result - say whether the upgrade would work
  kubeops.cluster.role_plan:
    function: upgrade/rehearsal.py:result
    inputs: {plan: "{{ __rehearse_upgrade }}"}
    per_host: {copies: __rehearse_upgrade_found}
  register: rehearse_upgrade_result
  run_once: true
  when: not ansible_check_mode
