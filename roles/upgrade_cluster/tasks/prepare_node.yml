# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write kubeadm patches
  kubeops.cluster.managed_files:
    files: "{{ __upgrade_cluster_options.files }}"
  vars:
    __upgrade_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:kubeadm_patches') }}
  when: __upgrade_cluster_options | length > 0

- name: Keep the current kubeadm
  ansible.builtin.include_tasks: keep_kubeadm.yml
  when: inventory_hostname in groups['control_plane']

- name: Download binaries and images to every node
  ansible.builtin.include_tasks: download.yml
