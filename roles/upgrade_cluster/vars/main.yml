# SPDX-License-Identifier: GPL-3.0-or-later
---
# The plan is recomputed before every step, so the current step is always the first.
upgrade_cluster_hop: "{{ plan_upgrade_result.road.hops | first }}"
# Without an upgrade, a node keeps the version that it has.
__upgrade_cluster_version: >-
  {{ upgrade_cluster_hop.to or ansible_facts.kubeops_upgrade.binaries.kubelet | regex_replace('^v', '') }}
__upgrade_cluster_reboots: >-
  {{ __upgrade_cluster_reboot | bool or __upgrade_cluster_pending.reboot | default([]) | length > 0 }}
__upgrade_cluster_mode: "{{ upgrade_cluster_mode if __upgrade_cluster_playbook == 'upgrade_cluster' else 'upgrade' }}"
__upgrade_cluster_migrates: "{{ __upgrade_cluster_playbook == 'migrate_cluster' }}"
__upgrade_cluster_begins_migration: "{{ __upgrade_cluster_migrates and __migrate_cluster_plan.begins }}"
# patch_nodes and migrate_cluster override these. They cannot override the public variables if they are extra variables.
__upgrade_cluster_playbook: upgrade_cluster
__upgrade_cluster_plan: main
__upgrade_cluster_os_packages: "{{ upgrade_cluster_os_packages }}"
__upgrade_cluster_runtime: "{{ upgrade_cluster_runtime }}"
__upgrade_cluster_reboot: "{{ upgrade_cluster_reboot }}"
__upgrade_cluster_reboot_if_required: "{{ upgrade_cluster_reboot_if_required }}"
# Includes override these.
__upgrade_cluster_hop_begun: true
__upgrade_cluster_begins_group: false
__upgrade_cluster_ends_group: false

__upgrade_cluster_windows: "{{ inventory_hostname in groups['windows_workers'] | default([]) }}"
__upgrade_cluster_node: "{{ kubeops_node_name | default(inventory_hostname | lower, true) }}"
__upgrade_cluster_releases: /var/lib/kubeops/releases
__upgrade_cluster_release: "{{ __upgrade_cluster_releases }}/v{{ upgrade_cluster_hop.to }}"
__upgrade_cluster_failed_task: "{{ (ansible_failed_task | default({})).name | default('another host failed') }}"
# Proxy settings for package managers.
__upgrade_cluster_environment: >-
  {{ kubeops_http_proxy | default('')
     | kubeops.cluster.proxy_environment(kubeops_https_proxy | default(''), kubeops_no_proxy | default('')) }}
