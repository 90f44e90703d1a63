# SPDX-License-Identifier: GPL-3.0-or-later
# kubeadm's first etcd member has the flags to bootstrap a cluster. After losing its disk it would do that again, and its
# API server would serve the empty cluster. So it is restarted once, with the flags of a member that has joined.
---
- name: "Member of {{ __control_plane_turn }}"
  when: inventory_hostname == __control_plane_turn
  block:
    - name: Prevent etcd from bootstrapping a new cluster
      # Runs etcd_instance on the host, in maintenance if necessary: create/control_plane.py:settle_etcd
      kubeops.cluster.node_step:
        name: settle_etcd
      any_errors_fatal: true
      when: ansible_facts.kubeops_node.kubernetes.state == 'complete' or not ansible_check_mode

    - name: Prevent etcd from bootstrapping a new cluster
      ansible.builtin.debug:
        msg: The first etcd member of a new cluster is restarted once the others have joined.
      changed_when: true
      when: ansible_facts.kubeops_node.kubernetes.state != 'complete' and ansible_check_mode
