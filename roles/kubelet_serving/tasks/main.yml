# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Approve kubelet CSRs that match the inventory, one node at a time
  kubeops.cluster.node_step:
    function: create/cluster.py:kubelet_requests
  run_once: true
