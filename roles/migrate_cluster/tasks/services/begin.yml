# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Allow the old and the new Service subnets in the firewall
  kubeops.cluster.node_firewall:
    sources: "{{ __migrate_cluster_options.sources }}"
    own_subnets: "{{ __migrate_cluster_options.own_subnets }}"
    ports: "{{ __migrate_cluster_options.ports }}"
    public_ports: "{{ __migrate_cluster_options.public_ports }}"
    public: "{{ __migrate_cluster_options.public }}"
    pod_subnets: "{{ __migrate_cluster_options.pod_subnets }}"
    service_subnets: "{{ __migrate_cluster_options.service_subnets }}"
    interface: "{{ __migrate_cluster_options.interface }}"
  vars:
    __migrate_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'migration/service_steps.py:firewall_for_both',
                settings=__migrate_cluster_plan.settings) }}
  when: __migrate_cluster_options | length > 0

- name: Create the ServiceCIDRs
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: add_service_subnets
      settings: "{{ __migrate_cluster_plan.settings.services }}"
  run_once: true

- name: Test the new Service subnets
  when: __migrate_cluster_plan.settings.services.tested | length > 0
  block:
    - name: Start test pods, with a Service in each new subnet
      kubeops.cluster.node_step:
        function: migration/service_steps.py:start_test
        inputs: {tested: "{{ __migrate_cluster_plan.settings.services.tested }}"}
      run_once: true
      register: __migrate_cluster_started

    - name: Call these Services from each node and its pod
      kubeops.cluster.node_step:
        function: health/pod_test.py:paths
        per_host: {started: __migrate_cluster_started}
      register: __migrate_cluster_paths
      # The result names such a node as not tested.
      failed_when: false

    - name: Remove the test pods and their Services
      kubeops.cluster.node_step:
        function: health/pod_test.py:remove
        inputs: {started: "{{ __migrate_cluster_started }}"}
      run_once: true

    - name: Fail unless these Services have responded
      kubeops.cluster.role_plan:
        function: health/pod_test.py:require
        inputs:
          started: "{{ __migrate_cluster_started }}"
          done: the new Service subnets are in use
          fix: >-
            run diagnose_cluster. Then correct the cause, or put the old value of kubeops_extra_service_subnets back,
            and run migrate_cluster again
        per_host: {probed: __migrate_cluster_paths}
      run_once: true
