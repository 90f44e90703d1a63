# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Move the node's remaining pods to the wanted network
  vars:
    __migrate_cluster_settings: "{{ __migrate_cluster_network | combine({'node': __migrate_cluster_node}) }}"
  block:
    - name: Start the agent of the wanted pod network on the node
      kubeops.cluster.node_step:
        function: migration/steps.py:in_cluster
        options: {step: switch_node, settings: "{{ __migrate_cluster_settings }}"}
      when: __migrate_cluster_network.starts_agent_first

    - name: Stop the kubelet and the node's remaining pods
      kubeops.cluster.migration:
        step: leave_network
        settings: "{{ __migrate_cluster_settings }}"

    - name: Give the node's API objects the wanted network and addresses
      kubeops.cluster.node_step:
        function: migration/steps.py:in_cluster
        options: {step: switch_node, settings: "{{ __migrate_cluster_settings }}"}
      when: not __migrate_cluster_network.starts_agent_first

    - name: Restart the node's remaining pods in the wanted network
      kubeops.cluster.migration:
        step: join_network
        settings: "{{ __migrate_cluster_settings }}"
      register: __migrate_cluster_joined
  always:
    - name: Leave no node without its kubelet
      ansible.builtin.systemd_service:
        name: kubelet
        state: started
      when: __migrate_cluster_joined is undefined or __migrate_cluster_joined is failed

# An API server must reach its webhooks when it returns to the load balancers.
- name: Wait for the agent that was started with the kubelet
  ansible.builtin.import_tasks: ../wait_for_node.yml
  when: __migrate_cluster_network.has_cilium
