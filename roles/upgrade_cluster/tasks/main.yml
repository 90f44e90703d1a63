# SPDX-License-Identifier: GPL-3.0-or-later
#
# The role rolling_update runs an upgrade, and includes these files at their places:
#
#   plan.yml                 before each minor version: plan, and check the version skew
#   prepare.yml              on all nodes, without changing what runs: keep_kubeadm.yml, download.yml, pull_images.yml
#   prepare_cluster.yml      remove a pin of etcd
#   patch_etcd.yml           on each control plane node, if the next etcd requires a patch release
#   upgrade_api_server.yml   on each control plane node: kubeadm upgrade
#   change_node.yml          on each drained node: install kubeadm, kubelet and kubectl
#   clean_up.yml             after the cluster is verified
#
# With upgrade_cluster_mode trial or rollback, only API servers, controller managers and schedulers change:
#
#   prepare_trial.yml        download to the control plane nodes
#   start_trial.yml          start the trial, verify, and roll back if any of that fails
#   roll_back.yml            end a trial
---
- name: Upgrade the cluster
  ansible.builtin.include_role:
    name: kubeops.cluster.rolling_update
  vars:
    __rolling_update_operation: upgrade_cluster
    __rolling_update_stages: [prepare_cluster, prepare, change_node, clean_up]
    __rolling_update_static_pods: >-
      {{ (['patch_etcd'] if upgrade_cluster_hop.etcd_patch is defined else []) + ['upgrade_api_server'] }}
    __rolling_update_os_packages: "{{ upgrade_cluster_os_packages }}"
    __rolling_update_runtime: "{{ upgrade_cluster_runtime }}"
    __rolling_update_reboot: "{{ upgrade_cluster_reboot }}"
    __rolling_update_reboot_if_required: "{{ upgrade_cluster_reboot_if_required }}"
  when: upgrade_cluster_mode != 'rollback'

- name: Begin a rollback
  ansible.builtin.include_role: {name: kubeops.cluster.rolling_update, tasks_from: begin}
  when: upgrade_cluster_mode == 'rollback'

- name: Roll back a trial
  when: upgrade_cluster_mode == 'rollback'
  any_errors_fatal: true
  block:
    - name: Roll back the control plane
      ansible.builtin.include_tasks: roll_back.yml

    # Only now, because the API may have been down.
    - name: Leave out workers that are down
      ansible.builtin.include_role: {name: kubeops.cluster.plan_upgrade, tasks_from: skip_down}

    - name: Read settings that the inventory does not have
      ansible.builtin.include_role:
        name: kubeops.cluster.preflight
        tasks_from: live_settings

    - name: Verify the cluster after the rollback
      ansible.builtin.include_role:
        name: kubeops.cluster.cluster_verify
      vars:
        cluster_verify_version: ""
        cluster_verify_depth: "{{ upgrade_cluster_verify_depth }}"

    - name: Note the success
      ansible.builtin.set_fact: {__rolling_update_result: succeeded}  # noqa: var-naming[no-role-prefix]
      run_once: true
  always:
    - name: Release the cluster lock
      kubeops.cluster.node_step:
        function: nodes/maintenance.py:unlock
        options: {result: "{{ __rolling_update_result }}"}
      run_once: true
