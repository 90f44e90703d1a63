# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Compare the add-ons with the cluster
  kubeops.cluster.node_step:
    function: create/addons.py:apply
    options: {batch: "{{ __addons_index }}"}
  loop: "{{ __addons.batches }}"
  loop_control:
    index_var: __addons_index
    label: "{{ item.label }}"
  register: __addons_compared
  check_mode: true
  changed_when: false
  diff: false
  run_once: true

- name: List the changes
  kubeops.cluster.role_plan:
    function: create/addons.py:changes
    inputs: {compared: "{{ __addons_compared }}"}
  register: __addons_planned
  run_once: true

- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: install_addons
    changes: "{{ __addons_planned.changes }}"
  run_once: true
