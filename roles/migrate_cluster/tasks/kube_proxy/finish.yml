# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Deploy Cilium's chart as create_cluster does
  kubeops.cluster.node_step: {function: "charts/cilium_rollout.py:apply"}
  run_once: true

- name: Keep only the wanted implementation of Services
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: keep_proxy
      settings: "{{ __migrate_cluster_proxy }}"
  run_once: true

- name: Remove what is left of kube-proxy's rules
  kubeops.cluster.migration:
    step: clean_proxy
    settings: "{{ __migrate_cluster_proxy }}"
