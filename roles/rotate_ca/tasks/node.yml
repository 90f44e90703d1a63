# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs the module ca_rotation, in maintenance if it restarts etcd or the API server.
- name: "Stage {{ rotate_ca_stage }}"
  kubeops.cluster.node_step:
    function: certificates/rotate_ca.py:node_stage
    inputs: {started: "{{ __rotate_ca_started }}", seen: "{{ __rotate_ca_seen }}"}
