# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Prepare containerd while the old runtime runs the pods
  when: inventory_hostname in __migrate_cluster_runtime.installs
  block:
    - name: Install and configure containerd
      ansible.builtin.include_role: {name: kubeops.cluster.container_runtime}
      vars:
        __container_runtime_replaces: true
        container_runtime_step: install
        __kubeops_cgroup_driver: >-
          {{ __migrate_cluster_driver or __migrate_cluster_node_state.state.kinds.runtime.kubelet_driver }}

    - name: Import the images of the bundle into containerd
      ansible.builtin.include_role: {name: kubeops.cluster.kubernetes_packages, tasks_from: bundle}
      when: kubeops_package_source | default('repository', true) == 'bundle'

    - name: Check again that the cluster can spare this node, and hand over etcd leadership
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:guard"}
      when: inventory_hostname in groups['control_plane']

- name: Create the node's pods again in the wanted runtime
  kubeops.cluster.migration:
    step: switch_runtime
    settings: "{{ __migrate_cluster_runtime.hosts[inventory_hostname] | combine({'driver': __migrate_cluster_driver}) }}"

- name: Write the runtime's socket to the Node's annotation
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: annotate_runtime
      settings: "{{ __migrate_cluster_runtime.hosts[inventory_hostname] | combine({'node': __migrate_cluster_node}) }}"
