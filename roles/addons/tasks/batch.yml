# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Apply or remove {{ __addons_batch.label }}
  # Runs on the controller, which calls nodes: create/addons.py:apply
  kubeops.cluster.node_step:
    name: addons
    options: {batch: "{{ __addons_index }}"}
  run_once: true

- name: Wait for the add-ons to roll out
  # Runs nodes_ready on the host: create/addons.py:rollout
  kubeops.cluster.node_step:
    name: addons_rollout
    options:
      workloads: ["{{ item }}"]
  loop: "{{ __addons_batch.workloads }}"
  loop_control:
    label: "{{ item.name }}"
  run_once: true
  when: not ansible_check_mode
