# SPDX-License-Identifier: GPL-3.0-or-later
# Runs before the role control_plane, which then stores the mode in kubeadm's ConfigMap.
---
- name: Load the variables of kube-proxy and the test pods
  ansible.builtin.include_role:
    name: "kubeops.cluster.{{ item }}"
    tasks_from: variables
    public: true
  loop: [control_plane, cluster_verify]
  run_once: true

- name: Change kube-proxy's mode, one node at a time
  kubeops.cluster.node_step:
    function: create/network_rollout.py:switch_proxy_mode
  register: __cni_proxy_mode
  run_once: true
