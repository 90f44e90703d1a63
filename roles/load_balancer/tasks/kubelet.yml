# SPDX-License-Identifier: GPL-3.0-or-later
# Runs on workers after they have joined.
---
- name: Point the kubelet at the local load balancer
  kubeops.cluster.node_step:
    function: create/load_balancer.py:after_join
  when: kubeops_load_balancer | default('haproxy', true) == 'local'
