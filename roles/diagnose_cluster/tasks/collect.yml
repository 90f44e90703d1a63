# SPDX-License-Identifier: GPL-3.0-or-later
# An unreachable host is a finding, so it does not fail the run.
---
- name: Collect evidence on every host
  kubeops.cluster.node_step:
    function: health/diagnosis.py:evidence
  register: __diagnose_cluster_evidence
  # A hanging disk or container runtime must not block the diagnosis.
  timeout: 240
  ignore_unreachable: true
  # The evidence of the other hosts must still be evaluated.
  failed_when: false

- name: Test DNS, Service and pod connectivity
  kubeops.cluster.node_step:
    function: health/diagnosis.py:paths
    per_host: {collected: __diagnose_cluster_evidence}
  register: __diagnose_cluster_paths
  timeout: 120
  when: __diagnose_cluster_evidence.evidence is defined
  ignore_unreachable: true
  # The other evidence must still be evaluated.
  failed_when: false

- name: Find the components that fail
  kubeops.cluster.role_plan:
    function: health/repair.py:suspects
    inputs:
      repairing: "{{ __diagnose_cluster_repairing }}"
      waits_until: "{{ __diagnose_cluster_suspects.waits_until | default('') }}"
    per_host:
      collected: __diagnose_cluster_evidence
      probed: __diagnose_cluster_paths
  register: __diagnose_cluster_suspects
  run_once: true
