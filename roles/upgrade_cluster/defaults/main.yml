# SPDX-License-Identifier: GPL-3.0-or-later
---
upgrade_cluster_bin_dir: /usr/bin
# An etcd beside the API servers has no quorum while one of two restarts.
upgrade_cluster_error_budget: >-
  {{ 10 if groups['control_plane'] | length > (1 if groups['etcd'] | default([]) or kubeops_external_etcd | default({}, true) else 2) else -1 }}
upgrade_cluster_urls: []
upgrade_cluster_url_budget: 10
upgrade_cluster_mode: upgrade
upgrade_cluster_hops: 0
upgrade_cluster_etcd: true
upgrade_cluster_unpin_etcd: false
upgrade_cluster_certificate_renewal: true
upgrade_cluster_manifests_timeout: 300
upgrade_cluster_snapshot: true
upgrade_cluster_snapshot_prove: "{{ kubeops_external_etcd | default({}, true) | length == 0 }}"
upgrade_cluster_snapshot_directory: "{{ etcd_backup_directory | default('/var/lib/kubeops/etcd-snapshots') }}"
upgrade_cluster_at_once: gradual
upgrade_cluster_max_unavailable: 0
upgrade_cluster_canary: 0
upgrade_cluster_groups: []
upgrade_cluster_soak: 0
upgrade_cluster_max_fail: 0
upgrade_cluster_drain: true
upgrade_cluster_drain_timeout: 300
upgrade_cluster_wait_for: null
upgrade_cluster_wait_timeout: 600
upgrade_cluster_delete_empty_dir: false
upgrade_cluster_evict_unmanaged: false
upgrade_cluster_runtime: false
upgrade_cluster_os_packages: false
upgrade_cluster_reboot: false
upgrade_cluster_reboot_if_required: false
upgrade_cluster_reboot_timeout: 600
upgrade_cluster_verify_depth: full
upgrade_cluster_hooks: {}
# Hours in which nodes are started, for example "22:00" and "05:00".
upgrade_cluster_not_before: ""
upgrade_cluster_not_after: ""
upgrade_cluster_time_zone: ""
upgrade_cluster_fail_after_window: false
