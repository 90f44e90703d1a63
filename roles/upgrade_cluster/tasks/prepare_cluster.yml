# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove the etcd image tag from the cluster's configuration
  kubeops.cluster.node_step: {function: "upgrade/upgrade_steps.py:unpin_etcd"}
  run_once: true
  when: upgrade_cluster_unpin_etcd | bool
