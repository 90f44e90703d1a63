# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Repair the kubelet's client certificate if necessary
  kubeops.cluster.kubelet_client:
    node_name: "{{ kubeops_node_name | default(inventory_hostname | lower, true) }}"
    server: "{{ kubelet_client_server }}"
    renew_before: "{{ kubelet_client_renew_before }}"
    serving_renew_before: "{{ kubelet_client_serving_renew_before }}"
    valid_for: "{{ kubelet_client_valid_for }}"
    wait_ready: "{{ kubelet_client_wait_ready }}"
    timeout: "{{ kubelet_client_timeout }}"
