# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read whether kubelets request their certificates
  ansible.builtin.include_role: {name: kubeops.cluster.preflight, tasks_from: read_live}
  vars: {__preflight_live_quiet: true}
  when: __preflight_live is undefined and kubeops_kubelet_serving_certificates is undefined

- name: Approve kubelet CSRs that match the inventory
  kubeops.cluster.node_step:
    function: create/cluster.py:kubelet_requests
  register: __kubelet_serving_approved
  run_once: true
