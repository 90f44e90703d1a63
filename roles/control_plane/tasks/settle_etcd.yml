# SPDX-License-Identifier: GPL-3.0-or-later
# kubeadm's first etcd member has the flags to bootstrap a cluster. After losing its disk it would do that again, and its
# API server would serve the empty cluster. Unless kubeadm_init has replaced those flags, the member is restarted once.
---
- name: Prevent etcd from bootstrapping a new cluster
  kubeops.cluster.node_step:
    function: create/control_plane.py:settle_etcd
  any_errors_fatal: true
  when:
    - inventory_hostname == __control_plane_turn
    - not __control_plane_init.kubernetes.etcd_settled | default(false)
    - ansible_facts.kubeops_node.kubernetes.state == 'complete' or not ansible_check_mode
