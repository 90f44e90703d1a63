# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "Stage {{ rotate_ca_stage }}"
  kubeops.cluster.ca_publish:
    stage: "{{ rotate_ca_stage }}"
    restart_workloads: "{{ rotate_ca_restart_workloads if rotate_ca_stage == 'published' else 'none' }}"
    at_once: "{{ rotate_ca_restart_at_once }}"
    timeout: "{{ rotate_ca_rollout_timeout }}"
    error_budget: "{{ rotate_ca_error_budget }}"
  run_once: true
