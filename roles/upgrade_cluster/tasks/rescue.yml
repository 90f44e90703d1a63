# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Record the failure
  kubeops.cluster.role_plan: {role: upgrade_cluster_failure}
  register: __upgrade_cluster_failure

- name: Return the API server to the load balancers
  kubeops.cluster.node_step:
    name: upgrade_abort
    options: {virtual_address: "{{ __upgrade_cluster_shutdown.changed | default(false) }}"}
  when: upgrade_cluster_group == 'control_plane'

- name: Report the failure
  ansible.builtin.fail:
    msg: "{{ __upgrade_cluster_failure.cause }}"
