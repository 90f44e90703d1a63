# SPDX-License-Identifier: GPL-3.0-or-later
# Needs neither the API nor a plan: the manifests of a trial name their previous version.
---
- name: Read the versions of the control planes
  kubeops.cluster.control_plane_version:
  register: __upgrade_cluster_versions
  when: inventory_hostname in groups['control_plane']

- name: Plan the rollback
  kubeops.cluster.role_plan: {role: upgrade_cluster_rollback}
  run_once: true
  register: __upgrade_cluster_rollback

# The approval of a trial includes its automatic rollback.
- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: upgrade_cluster
    changes: "{{ __upgrade_cluster_rollback.changes }}"
  run_once: true
  when: __upgrade_cluster_mode == 'rollback'

- name: Return API servers that an interrupted run left out of the load balancers
  kubeops.cluster.node_step: {name: resume_maintenance}
  run_once: true

- name: Import the images of the previous version
  kubeops.cluster.node_step: {name: upgrade_rollback_images}
  throttle: 1
  when: inventory_hostname in __upgrade_cluster_rollback.hosts

- name: Roll back one control plane at a time
  ansible.builtin.include_tasks: rollback_node.yml
  loop: "{{ __upgrade_cluster_rollback.hosts }}"
  loop_control:
    loop_var: __upgrade_cluster_host
  vars:
    upgrade_cluster_group: control_plane
    upgrade_cluster_hop: "{{ __upgrade_cluster_rollback.hop }}"
