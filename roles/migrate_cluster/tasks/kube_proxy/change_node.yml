# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Give the node the wanted implementation of Services
  block:
    - name: Stop the kubelet, kube-proxy, Cilium's agent and the node's remaining pods
      kubeops.cluster.migration:
        step: leave_proxy

    - name: Set the Node's label, and delete the stopped agents
      kubeops.cluster.node_step:
        function: migration/steps.py:in_cluster
        options:
          step: switch_proxy
          settings: "{{ __migrate_cluster_proxy | combine({'node': __migrate_cluster_node}) }}"

    - name: Start Cilium's agent, and then the node's remaining pods
      kubeops.cluster.migration:
        step: join_proxy
        settings: "{{ __migrate_cluster_proxy }}"
      register: __migrate_cluster_joined
  always:
    - name: Leave no node without its kubelet
      ansible.builtin.systemd_service:
        name: kubelet
        state: started
      when: __migrate_cluster_joined is undefined or __migrate_cluster_joined is failed

- name: Wait for Cilium's agent
  ansible.builtin.import_tasks: ../wait_for_node.yml

- name: Remove kube-proxy's rules, which have served the node's ports until now
  kubeops.cluster.migration:
    step: clean_proxy
    settings: "{{ __migrate_cluster_proxy }}"
