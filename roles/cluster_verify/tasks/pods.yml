# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check pods and the network between them
  block:
    - name: Start test pods on each node, and test traffic to them
      kubeops.cluster.node_step:
        function: create/cluster.py:test_pods
      run_once: true
      register: __cluster_verify_pods

    - name: Check pods of other nodes, DNS and components from this node
      kubeops.cluster.node_verify:
        node_name: "{{ __cluster_verify_options.node_name }}"
        pods: "{{ __cluster_verify_options.pods }}"
        peers: "{{ __cluster_verify_options.peers | default(omit) }}"
        pod_to_pod: "{{ __cluster_verify_options.pod_to_pod }}"
        egress: "{{ __cluster_verify_options.egress }}"
        dns_address: "{{ __cluster_verify_options.dns_address }}"
        dns_name: "{{ __cluster_verify_options.dns_name }}"
        paths: "{{ __cluster_verify_options.paths }}"
        timeout: "{{ __cluster_verify_options.timeout }}"
      vars:
        __cluster_verify_options: >-
          {{ lookup('kubeops.cluster.module_options', 'create/cluster.py:view_from_node',
                    per_host={'verified': '__cluster_verify_cluster', 'started': '__cluster_verify_pods'}) }}
      when: inventory_hostname not in groups['windows_workers'] | default([])

    - name: Check that a NetworkPolicy blocks traffic
      kubeops.cluster.node_step:
        function: create/network_policies.py:verification
        inputs: {started: "{{ __cluster_verify_pods }}"}
      run_once: true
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
