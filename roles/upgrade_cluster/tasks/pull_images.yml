# SPDX-License-Identifier: GPL-3.0-or-later
# After download.yml. Only the target kubeadm knows its images, and only a node knows whether it can pull them.
---
# One at a time, for the same reason as in download.yml.
- name: Pull missing images on control planes, one at a time
  kubeops.cluster.kubelet_upgrade:
    state: pulled
    version: "{{ upgrade_cluster_hop.to }}"
    kubeadm: "{{ __upgrade_cluster_release }}/kubeadm"
    configuration: "{{ __upgrade_cluster_options.configuration | string }}"
    unused: "{{ __upgrade_cluster_options.unused }}"
  vars:
    __upgrade_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:images',
                stored=__plan_upgrade_seen.cluster.images | default({})) }}
  throttle: 1
  when: inventory_hostname in groups['control_plane']

- name: Pull missing images on all workers
  kubeops.cluster.kubelet_upgrade:
    state: pulled
    version: "{{ upgrade_cluster_hop.to }}"
    kubeadm: "{{ __upgrade_cluster_release }}/kubeadm"
    configuration: "{{ __upgrade_cluster_options.configuration | string }}"
    unused: "{{ __upgrade_cluster_options.unused }}"
  vars:
    __upgrade_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:images',
                stored=__plan_upgrade_seen.cluster.images | default({})) }}
  when: inventory_hostname not in groups['control_plane']
