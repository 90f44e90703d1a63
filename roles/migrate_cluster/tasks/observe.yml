# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Load the variables of the roles
  ansible.builtin.include_role:
    name: "kubeops.cluster.{{ item }}"
    tasks_from: variables
    public: true
  loop: [cni, cluster_verify]
  run_once: true

- name: Refuse Windows workers
  kubeops.cluster.role_plan: {function: "migration/steps.py:refuse_request"}
  run_once: true

- name: Observe what a migration changes on the node
  kubeops.cluster.migration:
    step: observe_node
  register: __migrate_cluster_node_state

- name: Observe what a migration changes in the cluster
  kubeops.cluster.node_step: {function: "migration/plan.py:questions"}
  run_once: true
  register: __migrate_cluster_state

- name: Decide what the cluster and each node need
  kubeops.cluster.role_plan:
    function: migration/plan.py:plan
    inputs: {cluster: "{{ __migrate_cluster_state }}"}
    per_host: {nodes: __migrate_cluster_node_state}
  run_once: true
  register: __migrate_cluster_plan
