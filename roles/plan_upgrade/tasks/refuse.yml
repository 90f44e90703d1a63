# SPDX-License-Identifier: GPL-3.0-or-later
# Ansible prints the whole result of a failed task. So the task that prints the plan passes, and a short one fails.
---
- name: Mark the plan's result as failed
  ansible.builtin.set_fact:
    plan_upgrade_result: "{{ __plan_upgrade_options.plan_upgrade_result }}"
  vars:
    __plan_upgrade_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/refused_plan.py:failed') }}"
  run_once: true

- name: Refuse the plan
  kubeops.cluster.role_plan: {function: "upgrade/refused_plan.py:refuse"}
  run_once: true
