# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove Kubernetes and its data
  kubeops.cluster.node_reset:
    etcd_data_dirs: "{{ reset_node_etcd_data_dirs }}"
    metric_dirs: "{{ reset_node_metric_dirs }}"
  register: __reset_node
