# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Contact the hosts
  ansible.builtin.ping:

- name: Show which cluster this is
  kubeops.cluster.cluster_identity:
    name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  run_once: true

- name: Select the node and an observing control plane
  kubeops.cluster.role_plan: {function: "health/drill.py:chosen"}
  register: __drill_node_failure
  run_once: true

- name: Read the nodes
  kubeops.cluster.recovery_time: {state: present}
  check_mode: true
  delegate_to: "{{ __drill_node_failure.observer }}"
  run_once: true
  register: __drill_node_failure_nodes

- name: Check that the cluster tolerates the loss of the node
  kubeops.cluster.node_outage:
    state: present
    nodes: "{{ __drill_node_failure_nodes.nodes }}"
  check_mode: true
  changed_when: false
  delegate_to: "{{ __drill_node_failure.host }}"
  run_once: true

- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: drill_node_failure
    changes:
      - stage: drill_node_failure
        host: "{{ __drill_node_failure.host }}"
        change: cut the network, stop the kubelet, kill all containers, and bring the node back
        reason: node names it
  run_once: true

- name: Run the drill
  ansible.builtin.include_tasks: drill.yml
  run_once: true
  when: not ansible_check_mode
