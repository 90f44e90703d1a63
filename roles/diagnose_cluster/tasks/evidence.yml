# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect evidence on every host
  kubeops.cluster.node_step:
    function: health/diagnosis.py:evidence
    per_host: {collected: __diagnose_cluster_evidence}
  register: __diagnose_cluster_evidence
  # A hanging disk or container runtime must not block the diagnosis.
  timeout: 240
  ignore_unreachable: true
  # The evidence of the other hosts must still be evaluated.
  failed_when: false
