# SPDX-License-Identifier: GPL-3.0-or-later
# Runs the reset in check mode, so that a playbook can show the plan before anything is deleted.
---
- name: List what would be removed
  kubeops.cluster.node_reset:
    etcd_data_dirs: "{{ reset_node_etcd_data_dirs }}"
    metric_dirs: "{{ reset_node_metric_dirs }}"
  check_mode: true
  changed_when: false
  diff: false
  register: __reset_node
