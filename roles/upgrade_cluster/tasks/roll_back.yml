# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read the versions of the control planes
  kubeops.cluster.control_plane_version:
  register: __upgrade_cluster_versions
  when: inventory_hostname in groups['control_plane']

- name: Plan the rollback
  kubeops.cluster.role_plan:
    function: upgrade/upgrade_trial.py:rollback
    per_host: {versions: __upgrade_cluster_versions}
  run_once: true
  register: __upgrade_cluster_rollback

# The approval of a trial includes its automatic rollback.
- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: upgrade_cluster
    changes: "{{ __upgrade_cluster_rollback.changes }}"
  run_once: true
  when: upgrade_cluster_mode == 'rollback'

- name: Return API servers that an interrupted run left out of the load balancers
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:resume"}
  run_once: true

# The kubelet may have deleted them as unused.
- name: Import the images of the previous version
  kubeops.cluster.bundle_install:
    bundle: "{{ __upgrade_cluster_bundle }}"
    bundle_on_node: "{{ kubeops_bundle_on_node | default('', true) }}"
    kubernetes_version: "{{ __upgrade_cluster_options.kubernetes_version }}"
    kinds: [image]
    control_plane: true
    runtime: "{{ kubeops_container_runtime | default('containerd', true) }}"
    socket: "{{ __upgrade_cluster_options.socket }}"
  vars:
    __upgrade_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_trial.py:rollback_images',
                planned=__upgrade_cluster_rollback) }}
  throttle: 1
  when:
    - inventory_hostname in __upgrade_cluster_rollback.hosts
    - __upgrade_cluster_options | length > 0

- name: Roll back one control plane at a time
  ansible.builtin.include_tasks: roll_back_node.yml
  loop: "{{ __upgrade_cluster_rollback.hosts }}"
  loop_control:
    loop_var: __upgrade_cluster_host
  vars:
    upgrade_cluster_group: control_plane
    upgrade_cluster_hop: "{{ __upgrade_cluster_rollback.hop }}"
