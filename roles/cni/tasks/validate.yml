# SPDX-License-Identifier: GPL-3.0-or-later
# Lets create_cluster stop before its first change if the controller cannot load the manifest. Changes no node.
---
- name: Load the manifest of the pod network
  kubeops.cluster.role_plan:
    function: create/cluster.py:check_manifest
  run_once: true

- name: Check that a bundle has the image of the NetworkPolicy controller
  kubeops.cluster.role_plan:
    function: create/network_policies.py:check_bundle
  run_once: true

- name: Load and render Cilium's chart
  kubeops.cluster.role_plan:
    function: charts/cilium.py:validate
  run_once: true
  when: kubeops_cni | default('flannel', true) == 'cilium'
