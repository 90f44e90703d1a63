# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Apply the manifest
  kubeops.cluster.node_step:
    name: pod_network
  register: __cni_result
  run_once: true

- name: Apply what Windows workers need that join
  kubeops.cluster.node_step:
    name: windows_pods
  run_once: true

- name: Remove what only Windows nodes needed
  kubeops.cluster.node_step:
    name: unneeded_windows
  run_once: true

- name: Bridge and routes
  ansible.builtin.include_tasks: bridge.yml
  when: cni_plugin == 'bridge'

# A Node that was deleted got another range when it registered again, and its pods went on with the old addresses.
- name: Look for pods that nobody reaches
  kubeops.cluster.node_step:
    name: unreachable_pods
  register: __cni_unreachable
  run_once: true

- name: Recreate them
  kubeops.cluster.node_step:
    name: recreated_pods
  when: __cni_unreachable.pods | length > 0

- name: Replicas of the cluster's DNS on more than one node
  kubeops.cluster.node_step:
    name: dns
  run_once: true
