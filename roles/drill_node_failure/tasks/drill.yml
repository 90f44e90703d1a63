# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Simulate the failure and measure the recovery
  delegate_to: "{{ __drill_node_failure.observer }}"
  block:
    - name: Start test pods on the node
      kubeops.cluster.recovery_time:
        state: present
        node: "{{ __drill_node_failure.node }}"
        image: "{{ drill_node_failure_image }}"
        toleration: "{{ drill_node_failure_toleration }}"
      register: __drill_node_failure_pods

    - name: Take the node down
      kubeops.cluster.node_outage:
        state: present
        seconds: "{{ __drill_node_failure.longest }}"
        ssh_port: "{{ __drill_node_failure.ssh_port }}"
        nodes: "{{ __drill_node_failure_nodes.nodes }}"
      delegate_to: "{{ __drill_node_failure.host }}"
      register: __drill_node_failure_lost

    - name: Wait for leader election and pod rescheduling
      kubeops.cluster.recovery_time:
        state: lost
        node: "{{ __drill_node_failure.node }}"
        since: "{{ __drill_node_failure_lost.at }}"
        leases: "{{ __drill_node_failure_pods.leases }}"
        timeout: "{{ __drill_node_failure.patience }}"
      register: __drill_node_failure_moved
  always:
    - name: Bring the node back
      kubeops.cluster.node_outage: {state: absent}
      delegate_to: "{{ __drill_node_failure.host }}"
      register: __drill_node_failure_back
      # An unreachable node recovers automatically.
      ignore_unreachable: true

    - name: Wait until the node has recovered
      kubeops.cluster.recovery_time:
        state: returned
        node: "{{ __drill_node_failure.node }}"
        since: "{{ __drill_node_failure_back.at | default('') }}"
        timeout: "{{ __drill_node_failure.longest }}"
      register: __drill_node_failure_returned
      when: __drill_node_failure_lost.at is defined

    - name: Remove the test pods
      kubeops.cluster.recovery_time: {state: absent}

- name: Result - compare with the targets
  kubeops.cluster.role_plan:
    function: health/drill.py:result
    inputs:
      plan: "{{ __drill_node_failure }}"
      pods: "{{ __drill_node_failure_pods }}"
      moved: "{{ __drill_node_failure_moved }}"
      returned: "{{ __drill_node_failure_returned }}"
  register: drill_node_failure_result
