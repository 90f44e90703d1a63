# SPDX-License-Identifier: GPL-3.0-or-later
# Runs on workers after they have joined.
---
- name: Point the kubelet at the local load balancer
  # Runs load_balancer on the host: create/load_balancer.py:after_join
  kubeops.cluster.node_step:
    name: load_balancer_kubelet
  when: load_balancer_type == 'local'
