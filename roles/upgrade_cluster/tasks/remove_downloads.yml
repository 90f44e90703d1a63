# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove downloaded binaries from workers
  ansible.builtin.file:
    path: "{{ __upgrade_cluster_releases }}"
    state: absent
  when: inventory_hostname not in groups['control_plane']

# kubeadm is kept: an earlier version may have generated the etcd manifest (gate.drift).
- name: Remove downloaded binaries from control planes
  ansible.builtin.file:
    path: "{{ __upgrade_cluster_release }}/{{ item }}"
    state: absent
  loop: [kubelet, kubectl]
  when: inventory_hostname in groups['control_plane']
