# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check pods and the network between them
  block:
    - name: Start a test pod on each node, and test traffic to it
      kubeops.cluster.node_step:
        function: create/cluster.py:test_pods
      run_once: true
      register: __cluster_verify_pods

    - name: Check pods of other nodes, DNS and components from this node
      kubeops.cluster.node_step:
        function: create/cluster.py:view_from_node
        per_host:
          verified: __cluster_verify_cluster
          started: __cluster_verify_pods
  always:
    - name: Remove the test pods
      kubeops.cluster.verify_pods:
        state: absent
      run_once: true

# Outside the block: hosts that failed in it are not in this run any more.
- name: Annotate the nodes that passed
  kubeops.cluster.node_step:
    function: create/cluster.py:test_pods
    options: {state: verified}
  run_once: true
  register: __cluster_verify_passed
