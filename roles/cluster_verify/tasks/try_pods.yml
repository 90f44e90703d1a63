# SPDX-License-Identifier: GPL-3.0-or-later
# For the end of a start or a restore. If the test cannot run, for example without its image, it only says so.
---
- name: Test the cluster with pods
  block:
    - name: Start test pods on each node
      kubeops.cluster.node_step: {function: "health/pod_test.py:start", options: {after_outage: true}}
      run_once: true
      register: __cluster_verify_started

    - name: Call pods, a new Service, DNS and the API from them
      kubeops.cluster.node_step:
        function: health/pod_test.py:paths
        per_host: {started: __cluster_verify_started}
      register: __cluster_verify_paths
      # The result names such a node as not tested.
      failed_when: false
  always:
    - name: Remove the test pods
      kubeops.cluster.node_step:
        function: health/pod_test.py:remove
        inputs: {started: "{{ __cluster_verify_started }}"}
      run_once: true

- name: Result - fail unless the test has passed
  kubeops.cluster.role_plan:
    function: health/pod_test.py:require
    inputs:
      started: "{{ __cluster_verify_started }}"
      done: "{{ __cluster_verify_done }}"
    per_host: {probed: __cluster_verify_paths}
  run_once: true
