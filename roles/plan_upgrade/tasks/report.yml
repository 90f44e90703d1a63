# SPDX-License-Identifier: GPL-3.0-or-later
# Only for the playbook plan_upgrade. An upgrade, which runs this role too, reports its own result.
---
- name: Report the result to workflows
  kubeops.cluster.role_plan: {function: "upgrade/upgrade_steps.py:planned"}
  run_once: true

- name: Result - say whether the upgrade may go ahead
  kubeops.cluster.role_plan: {function: "upgrade/closing.py:planned"}
  run_once: true
