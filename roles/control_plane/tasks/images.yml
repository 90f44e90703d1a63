# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Pull the images on all control planes at once
  ansible.builtin.command:
    argv:
      - kubeadm
      - config
      - images
      - pull
      - "--kubernetes-version=v{{ control_plane_version | regex_replace('^v', '') }}"
      - "--image-repository={{ control_plane_image_repository }}"
      - "--cri-socket={{ __control_plane.cri_socket }}"
  changed_when: true
  when: not ansible_check_mode

- name: Report the images that would be pulled
  ansible.builtin.debug:
    msg: "would pull the images of Kubernetes {{ control_plane_version }} from {{ control_plane_image_repository }}"
  changed_when: true
  when: ansible_check_mode
