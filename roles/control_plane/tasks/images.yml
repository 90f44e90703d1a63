# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Pull the images on all control planes at once
  ansible.builtin.command:
    argv: [kubeadm, config, images, pull, --config=/dev/stdin]
    stdin: "{{ __control_plane_options.configuration | string }}"
  vars:
    __control_plane_options: "{{ lookup('kubeops.cluster.module_options', 'create/images.py:of_new_node') }}"
  changed_when: true
  when: not ansible_check_mode

- name: Report the images that would be pulled
  ansible.builtin.debug:
    msg: "would pull the images of Kubernetes {{ kubeops_version }} from {{ kubeops_image_repository | default('registry.k8s.io', true) }}"
  changed_when: true
  when: ansible_check_mode
