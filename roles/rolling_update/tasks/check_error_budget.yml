# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Compare with the error budget
  kubeops.cluster.api_probe:
    state: asked
    budget: "{{ upgrade_cluster_error_budget }}"
    url_budget: "{{ upgrade_cluster_url_budget }}"
  delegate_to: "{{ __rolling_update_run.probe_host }}"
  run_once: true
  any_errors_fatal: true
