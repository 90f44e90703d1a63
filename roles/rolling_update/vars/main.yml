# SPDX-License-Identifier: GPL-3.0-or-later
# The operation's role passes __rolling_update_operation, _stages, _os_packages, _runtime, _reboot and _reboot_if_required.
# It may pass _static_pods (stages for each control plane node), _unfinished (hosts), _begins and _verifies (conditions).
---
__rolling_update_role: "kubeops.cluster.{{ __rolling_update_operation }}"
__rolling_update_trial: "{{ __rolling_update_operation == 'upgrade_cluster' and upgrade_cluster_mode == 'trial' }}"
# Without an upgrade, a node keeps the version that it has.
__rolling_update_version: >-
  {{ upgrade_cluster_hop.to or ansible_facts.kubeops_upgrade.binaries.kubelet | regex_replace('^v', '') }}
__rolling_update_reboots: >-
  {{ __rolling_update_reboot | bool or __rolling_update_pending.reboot | default([]) | length > 0 }}
__rolling_update_windows: "{{ inventory_hostname in groups['windows_workers'] | default([]) }}"
__rolling_update_node: "{{ kubeops_node_name | default(inventory_hostname | lower, true) }}"
# Includes override these.
__rolling_update_hop_begun: true
__rolling_update_resumes: false
