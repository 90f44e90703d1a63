# SPDX-License-Identifier: GPL-3.0-or-later
# For create_cluster, before the kubelets of an existing cluster begin to request certificates.
---
- name: Record that the API servers are to verify kubelets
  kubeops.cluster.node_step:
    function: certificates/kubelet_verification.py:announce
  run_once: true
