# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Apply or remove {{ __addons_batch.label }}
  kubeops.cluster.node_step:
    function: create/addons.py:apply
    options: {batch: "{{ __addons_index }}"}
  run_once: true

- name: Wait for the add-ons to roll out
  kubeops.cluster.node_step:
    function: create/addons.py:rollout
    options:
      workloads: ["{{ item }}"]
  loop: "{{ __addons_batch.workloads }}"
  loop_control:
    label: "{{ item.name }}"
  run_once: true
  when: not ansible_check_mode
