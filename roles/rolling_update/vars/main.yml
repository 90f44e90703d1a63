# SPDX-License-Identifier: GPL-3.0-or-later
---
# The operation's role overrides these: its name, its stages, and those that replace a control plane's static pods.
__rolling_update_operation: upgrade_cluster
__rolling_update_stages: []
__rolling_update_static_pods: []
# What a drained node gets beside the stage change_node.
__rolling_update_os_packages: false
__rolling_update_runtime: false
__rolling_update_reboot: false
__rolling_update_reboot_if_required: false
# Hosts that an interrupted run has left half changed, and whether the stage begin and the verification are due.
__rolling_update_unfinished: []
__rolling_update_begins: false
__rolling_update_verifies: true

__rolling_update_role: "kubeops.cluster.{{ __rolling_update_operation }}"
__rolling_update_trial: "{{ __rolling_update_operation == 'upgrade_cluster' and upgrade_cluster_mode == 'trial' }}"
# Without an upgrade, a node keeps the version that it has.
__rolling_update_version: >-
  {{ upgrade_cluster_hop.to or ansible_facts.kubeops_upgrade.binaries.kubelet | regex_replace('^v', '') }}
__rolling_update_reboots: >-
  {{ __rolling_update_reboot | bool or __rolling_update_pending.reboot | default([]) | length > 0 }}
__rolling_update_networks: "{{ __plan_upgrade_seen.cluster.pod_networks | default([]) }}"
__rolling_update_cilium: "{{ 'Cilium' in __rolling_update_networks | map(attribute='name') }}"
__rolling_update_windows: "{{ inventory_hostname in groups['windows_workers'] | default([]) }}"
__rolling_update_only_linux: "{{ __rolling_update_batch | select('in', groups['windows_workers'] | default([])) | list | length == 0 }}"
__rolling_update_node: "{{ kubeops_node_name | default(inventory_hostname | lower, true) }}"
# Includes override these.
__rolling_update_hop_begun: true
__rolling_update_resumes: false
