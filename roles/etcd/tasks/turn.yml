# SPDX-License-Identifier: GPL-3.0-or-later
---
# create_cluster runs this role even with an empty plan, for which it takes no lock.
- name: Take the cluster lock for a change that the plan did not have
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:lock"}
  run_once: true
  any_errors_fatal: true
  when: __cluster_plan_empty | default(false)

# A failure on one host stops the rollout.
- name: Configure, then start, join, restart or replace the member
  kubeops.cluster.node_step:
    function: etcd/etcd.py:member
    inputs: {bundled: "{{ __etcd_bundled.needed | default([]) }}"}
    options: {first: "{{ __etcd.first }}"}
  when: inventory_hostname in __etcd_turn
  any_errors_fatal: true
