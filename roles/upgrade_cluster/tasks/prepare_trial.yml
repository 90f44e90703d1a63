# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse a trial without every control plane
  kubeops.cluster.role_plan: {function: "upgrade/upgrade_trial.py:require_control_planes"}
  run_once: true

- name: Download the new version to the control planes
  ansible.builtin.include_tasks: prepare.yml
  when: inventory_hostname in groups['control_plane']
