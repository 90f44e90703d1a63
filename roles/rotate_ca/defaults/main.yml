# SPDX-License-Identifier: GPL-3.0-or-later
---
rotate_ca_stage: observed
rotate_ca_until: finished
rotate_ca_authorities: [ca, etcd-ca, front-proxy-ca]
rotate_ca_made_before: ""
rotate_ca_ends_within: 365d
rotate_ca_valid_for: 365d
rotate_ca_ca_valid_for: 3650d
rotate_ca_key_type: ""
rotate_ca_restart_workloads: all
rotate_ca_restart_at_once: 10
rotate_ca_rollout_timeout: 900
rotate_ca_kubeconfigs: "{{ renew_certificates_kubeconfigs | default([]) }}"
rotate_ca_kubeconfig_dest: >-
  {{ renew_certificates_kubeconfig_dest
     | default(control_plane_kubeconfig_dest | default(lookup('kubeops.cluster.output_path', 'kubeconfig'))) }}
rotate_ca_error_budget: "{{ 10 if groups['control_plane'] | length > 1 else -1 }}"
