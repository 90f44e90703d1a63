# SPDX-License-Identifier: GPL-3.0-or-later
# Lets create_cluster stop before its first change if the controller cannot load the manifest. Changes no node.
---
- name: Load the manifest of the pod network
  # Decides on the controller: create/cluster.py:check_manifest
  kubeops.cluster.role_plan:
    role: pod_network_manifest
  run_once: true

- name: Load and render Cilium's chart
  # Decides on the controller: charts/cilium.py:validate
  kubeops.cluster.role_plan:
    role: cilium
  run_once: true
  when: cni_plugin == 'cilium'
