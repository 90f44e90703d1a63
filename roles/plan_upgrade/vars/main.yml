# SPDX-License-Identifier: GPL-3.0-or-later
---
# Proxy settings for the package manager.
__plan_upgrade_environment: >-
  {{ kubeops_http_proxy | default('')
     | kubeops.cluster.proxy_environment(kubeops_https_proxy | default(''), kubeops_no_proxy | default('')) }}
# The role runs without the defaults of upgrade_cluster.
__plan_upgrade_workers_at_once: "{{ upgrade_cluster_at_once | default('gradual') }}"
__plan_upgrade_max_unavailable: "{{ upgrade_cluster_max_unavailable | default(0) }}"
__plan_upgrade_canary: "{{ upgrade_cluster_canary | default(0) }}"
__plan_upgrade_groups: "{{ upgrade_cluster_groups | default([]) }}"
__plan_upgrade_drain: "{{ upgrade_cluster_drain | default(true) }}"
__plan_upgrade_drain_timeout: "{{ upgrade_cluster_drain_timeout | default(300) }}"
__plan_upgrade_delete_empty_dir: "{{ upgrade_cluster_delete_empty_dir | default(false) }}"
__plan_upgrade_evict_unmanaged: "{{ upgrade_cluster_evict_unmanaged | default(false) }}"
__plan_upgrade_etcd: "{{ upgrade_cluster_etcd | default(true) }}"
# patch_nodes and migrate_cluster override these.
__plan_upgrade_work: {}
__plan_upgrade_tries_down: false
