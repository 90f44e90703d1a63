# SPDX-License-Identifier: GPL-3.0-or-later
# Runs before the role control_plane, which then stores the mode in kubeadm's ConfigMap.
---
- name: Variables of the role control_plane
  ansible.builtin.import_role: {name: kubeops.cluster.control_plane, tasks_from: variables}

- name: Variables of the role cluster_verify
  ansible.builtin.import_role: {name: kubeops.cluster.cluster_verify, tasks_from: variables}

- name: Change kube-proxy's mode, one node at a time
  kubeops.cluster.node_step:
    name: kube_proxy_mode
  register: __cni_proxy_mode
  run_once: true
