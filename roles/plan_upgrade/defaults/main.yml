# SPDX-License-Identifier: GPL-3.0-or-later
---
plan_upgrade_version: "{{ kubeops_version }}"
plan_upgrade_package_source: "{{ kubeops_package_source | default('repository') }}"
plan_upgrade_repository_url: "{{ kubeops_repository_url | default('https://pkgs.k8s.io/core:/stable:') }}"
plan_upgrade_bundle: "{{ kubeops_bundle | default(lookup('ansible.builtin.env', 'KUBEOPS_BUNDLE') or '/var/lib/kubeops/bundle') }}"
plan_upgrade_patches: "{{ kubeops_patches | default('') }}"
# Versions that can be installed, instead of querying the repository or the bundle.
plan_upgrade_available: []
plan_upgrade_workers: every_hop
# The same settings as upgrade_cluster.
plan_upgrade_workers_at_once: "{{ upgrade_cluster_at_once | default('gradual') }}"
plan_upgrade_max_unavailable: "{{ upgrade_cluster_max_unavailable | default(0) }}"
plan_upgrade_canary: "{{ upgrade_cluster_canary | default(0) }}"
plan_upgrade_groups: "{{ upgrade_cluster_groups | default([]) }}"
plan_upgrade_drain: "{{ upgrade_cluster_drain | default(true) }}"
plan_upgrade_delete_empty_dir: "{{ upgrade_cluster_delete_empty_dir | default(false) }}"
plan_upgrade_evict_unmanaged: "{{ upgrade_cluster_evict_unmanaged | default(false) }}"
plan_upgrade_etcd: "{{ upgrade_cluster_etcd | default(true) }}"
plan_upgrade_end_of_life: warning

# Rules and gates to skip, each with a reason: {gate.webhooks: "the webhook's team is on call"}
plan_upgrade_skip: {}
plan_upgrade_disk_free_mib:
  /: 1024
  /var/lib/containerd: 2048
plan_upgrade_certificate_hours: 24

# A file on the controller with newer release data than the collection knows.
plan_upgrade_release_data: ""
# Where to write the plan as JSON on the controller.
plan_upgrade_dest: "{{ kubeops_json | default(lookup('kubeops.cluster.output_path', 'upgrade-plan.json')) }}"
# Seconds to wait for temporary problems, such as a node that is not Ready yet.
plan_upgrade_settle_timeout: 60
plan_upgrade_fail: true
