# SPDX-License-Identifier: GPL-3.0-or-later
# A separate entry point: it needs no control plane, so it also works with an external CA.
---
- name: Renew the self-signed kubelet serving certificate, one node at a time
  kubeops.cluster.kubelet_client:
    node_name: "{{ kubeops_node_name | default(inventory_hostname | lower, true) }}"
    serving_only: true
    serving_renew_before: "{{ kubelet_client_serving_renew_before }}"
    wait_ready: "{{ kubelet_client_wait_ready }}"
    timeout: "{{ kubelet_client_timeout }}"
  register: __kubelet_client_serving
  throttle: 1
