# SPDX-License-Identifier: GPL-3.0-or-later
---
# First, so that no node turns NotReady, and no pod is evicted or replaced.
- name: Stop the controller managers and schedulers
  kubeops.cluster.node_power:
    state: stopped
    degraded: "{{ stop_cluster_accept_unreachable }}"
    stage: controllers
  when: "'control_plane' in group_names"

# Before any pod stops: a kubelet would restart those whose probes fail, and report them as not ready.
- name: Stop the other kubelets
  kubeops.cluster.node_power:
    state: stopped
    degraded: "{{ stop_cluster_accept_unreachable }}"
    stage: controllers
  when: "'control_plane' not in group_names"

- name: Stop each stage on all nodes before the next
  ansible.builtin.include_tasks: stage.yml
  loop: [applications, stateful applications, storage, network, control plane, etcd]
  loop_control:
    loop_var: __stop_cluster_stage
