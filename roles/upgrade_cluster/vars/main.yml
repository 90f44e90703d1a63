# SPDX-License-Identifier: GPL-3.0-or-later
---
# The plan is recomputed before every step, so the current step is always the first.
upgrade_cluster_hop: "{{ plan_upgrade_result.road.hops | first }}"
__upgrade_cluster_windows: "{{ inventory_hostname in groups['windows_workers'] | default([]) }}"
__upgrade_cluster_from_bundle: "{{ kubeops_package_source | default('repository', true) == 'bundle' }}"
__upgrade_cluster_releases: /var/lib/kubeops/releases
__upgrade_cluster_release: "{{ __upgrade_cluster_releases }}/v{{ upgrade_cluster_hop.to }}"
__upgrade_cluster_failed_task: "{{ (ansible_failed_task | default({})).name | default('another host failed') }}"
# Proxy settings for package managers.
__upgrade_cluster_environment: >-
  {{ kubeops_http_proxy | default('')
     | kubeops.cluster.proxy_environment(kubeops_https_proxy | default(''), kubeops_no_proxy | default('')) }}
__upgrade_cluster_bundle: >-
  {{ kubeops_bundle | default(lookup('ansible.builtin.env', 'KUBEOPS_BUNDLE') or '/var/lib/kubeops/bundle', true) }}
