# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Approve kubelet CSRs that match the inventory, one node at a time
  # Runs kubelet_csr_approve on any control plane node that responds: create/cluster.py:kubelet_requests
  kubeops.cluster.node_step:
    name: kubelet_requests
  run_once: true
