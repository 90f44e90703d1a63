# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "Stop the stage {{ __stop_cluster_stage }}"
  kubeops.cluster.node_power:
    state: stopped
    degraded: "{{ stop_cluster_accept_unreachable }}"
    stage: "{{ __stop_cluster_stage }}"
    etcd: "{{ 'etcd' in group_names }}"
    driver_namespaces: "{{ __stop_cluster_plan.driver_namespaces }}"
    storage_namespaces: "{{ stop_cluster_storage_namespaces }}"
    grace_period: "{{ stop_cluster_grace_period }}"
