# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write files that kubeadm and the API server read
  kubeops.cluster.managed_files:
    files: "{{ __control_plane_options.files }}"
  vars:
    __control_plane_options: "{{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:files') }}"
  when: __control_plane_options | length > 0
