# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect logs, configuration and events
  kubeops.cluster.node_step:
    function: health/archive.py:records
    per_host: {diagnosed: __diagnose_cluster}
  register: __diagnose_cluster_records
  timeout: 120
  when: not ansible_check_mode and __diagnose_cluster_evidence is reachable
  # Secrets that only the inventory knows are removed in the next task.
  no_log: true
  ignore_unreachable: true
  # The archive says why a host is missing.
  failed_when: false

- name: Result - write the archive
  kubeops.cluster.role_plan:
    function: health/archive.py:save
    per_host:
      diagnosed: __diagnose_cluster
      collected: __diagnose_cluster_records
  run_once: true
