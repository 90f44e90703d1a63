# SPDX-License-Identifier: GPL-3.0-or-later
# A separate file, so that create_cluster can run it before any change.
---
- name: Validate the settings with kubeadm, if it is installed
  kubeops.cluster.kubeadm_validate:
    cluster: "{{ __control_plane_options.cluster }}"
    node: "{{ __control_plane_options.node }}"
  vars:
    __control_plane_options: "{{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:documents') }}"
  when: >-
    ansible_facts.kubeops_node.kubernetes.state | default('') != 'absent'
    or ansible_facts.kubeops_node.binaries.kubeadm is defined
