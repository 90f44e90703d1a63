# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Download to Linux nodes
  when:
    - not __upgrade_cluster_windows
    - lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:download') | length > 0
  block:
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

    - name: Pull the images that a node still lacks, or stop before any change
      ansible.builtin.include_tasks: pull_images.yml
      when: not ansible_check_mode

- name: Download binaries to Windows workers
  ansible.builtin.include_role:
    name: kubeops.cluster.windows_worker
    tasks_from: prefetch
  vars:
    windows_worker_version: "{{ upgrade_cluster_hop.to }}"
    windows_worker_step: download
  when: __upgrade_cluster_windows and not ansible_check_mode
