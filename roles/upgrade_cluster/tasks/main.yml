# SPDX-License-Identifier: GPL-3.0-or-later
#
# The whole upgrade, in order. Each file is included by the one above it that is indented less.
#
#   plan.yml                         observe the cluster, check the gates, and refuse an unsafe upgrade
#   upgrade_to_version.yml           for each minor version:
#     prepare_node.yml                 on all nodes, without changing what runs:
#       keep_kubeadm.yml                 copy the current kubeadm
#       download.yml                     download binaries and images
#     snapshot_etcd.yml                take a backup
#     patch_etcd.yml                   for each control plane node, if the next etcd requires a patch release:
#       replace_static_pods.yml          restart etcd with it
#     upgrade_api_server.yml           for each control plane node: kubeadm upgrade
#     upgrade_batch.yml                for each control plane node, then for each batch of workers:
#       check_health.yml                 stop if too many nodes are broken
#         stop_at_window_end.yml           leave the rest to the next run
#       upgrade_node.yml                 drain, install, reboot, restart the kubelet, uncordon
#         install_binaries.yml             install kubeadm, or kubelet and kubectl
#       check_error_budget.yml           stop if too many requests to the API or to an application failed
#     remove_downloads.yml             after the cluster is verified
#
# With upgrade_cluster_mode trial or rollback, only API servers, controller managers and schedulers change:
#
#   start_trial.yml                  download, start the trial, verify, and roll back if any of that fails
#     start_trial_on_node.yml          for each control plane node
#   roll_back.yml                    end a trial
#     roll_back_node.yml               for each control plane node
---
- name: Refuse unusable hooks and maintenance windows
  kubeops.cluster.role_plan: {function: "upgrade/upgrade.py:refuse_request"}
  run_once: true

- name: Take the cluster lock
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:lock"}
  run_once: true

# A malformed file or a missing module must fail now, not in the middle of an upgrade.
- name: Check the syntax of the hooks
  ansible.builtin.include_tasks:
    file: "{{ item.value }}"
    apply:
      when: false
  loop: "{{ upgrade_cluster_hooks | dict2items }}"
  loop_control:
    label: "{{ item.key }}"

- name: Plan
  when: __upgrade_cluster_mode != 'rollback'
  block:
    - name: Read settings that the inventory does not have
      ansible.builtin.include_role:
        name: kubeops.cluster.preflight
        tasks_from: live_settings

    - name: Plan the upgrade
      ansible.builtin.include_tasks: plan.yml

    - name: Report the plan
      kubeops.cluster.submit_plan:
        playbook: "{{ __upgrade_cluster_playbook }}"
        upgrade: "{{ plan_upgrade_result }}"
      run_once: true

    # A refusal has ended the run by now. With nothing to upgrade, or with gate.observed skipped, hosts may be absent.
    - name: Choose the hosts that take part
      kubeops.cluster.role_plan:
        function: upgrade/upgrade.py:participants
        inputs: {seen: "{{ __plan_upgrade_seen }}"}
      run_once: true
      register: __upgrade_cluster_run

    - name: Skip hosts that have not joined
      ansible.builtin.meta: end_host
      when: inventory_hostname in __upgrade_cluster_run.unjoined_hosts

- name: Clean up after earlier runs, then upgrade
  when: __upgrade_cluster_mode != 'rollback'
  block:
    - name: Return API servers that an interrupted run left out of the load balancers
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:resume"}
      run_once: true

    - name: Uncordon nodes that an interrupted run left cordoned
      kubeops.cluster.node_drain:
        batches: ["{{ __upgrade_cluster_run.nodes }}"]
        reason: upgrade_cluster
        state: schedulable
        wait_timeout: "{{ upgrade_cluster_wait_timeout }}"
      run_once: true

    - name: Stop the measurement of an interrupted run
      kubeops.cluster.api_probe:
        state: stopped
      when: inventory_hostname in groups['control_plane']

    # After the clean-up, because the application may need a node that was left cordoned.
    - name: Refuse if an application is not responding
      kubeops.cluster.api_probe:
        state: responding
        urls: "{{ upgrade_cluster_urls }}"
      delegate_to: "{{ __upgrade_cluster_run.probe_host | default(omit) }}"
      run_once: true
      when: upgrade_cluster_urls is truthy and __upgrade_cluster_run.stops | length > 0

    - name: Remove the etcd image tag from the cluster's configuration
      kubeops.cluster.node_step: {function: "upgrade/upgrade_steps.py:unpin_etcd"}
      run_once: true
      when: upgrade_cluster_unpin_etcd | bool and __upgrade_cluster_playbook == 'upgrade_cluster'

    - name: Upgrade, and measure API availability
      when: __upgrade_cluster_run.stops | length > 0
      any_errors_fatal: true
      block:
        - name: Start measuring API availability
          kubeops.cluster.api_probe:
            state: started
            server: "{{ upgrade_cluster_endpoint }}"
            urls: "{{ upgrade_cluster_urls or [] }}"
            hours: 72
          # Ansible evaluates this even if it skips the task, as in a rollback, which has no participants.
          delegate_to: "{{ __upgrade_cluster_run.probe_host | default(omit) }}"
          run_once: true

        - name: Upgrade one minor version after the other
          ansible.builtin.include_tasks: upgrade_to_version.yml
          loop: "{{ __upgrade_cluster_run.stops }}"
          loop_control:
            loop_var: __upgrade_cluster_stop
            index_var: __upgrade_cluster_index
          when: __upgrade_cluster_mode != 'trial'

        - name: Start a trial of the next version
          ansible.builtin.include_tasks: start_trial.yml
          when: __upgrade_cluster_mode == 'trial'

        - name: Check that the target was reached
          kubeops.cluster.role_plan: {function: "upgrade/upgrade.py:refuse_short"}
          run_once: true

        - name: Stop if too many requests failed
          ansible.builtin.include_tasks: check_error_budget.yml
      always:
        - name: Stop measuring API availability
          kubeops.cluster.api_probe:
            state: stopped
          delegate_to: "{{ __upgrade_cluster_run.probe_host | default(omit) }}"
          run_once: true
          register: __upgrade_cluster_probe

        - name: Summarize the measurement
          kubeops.cluster.role_plan:
            function: upgrade/upgrade.py:api_seen
            inputs:
              probe: "{{ __upgrade_cluster_probe }}"
              run: "{{ __upgrade_cluster_run }}"
          run_once: true
          register: __upgrade_cluster_clients

        - name: Report API availability
          ansible.builtin.debug:
            msg: "{{ __upgrade_cluster_clients.text }}"
          run_once: true

    # An earlier run may have ended after its last node, before it verified the cluster.
    - name: Verify the cluster if nothing is left to upgrade
      ansible.builtin.include_role:
        name: kubeops.cluster.cluster_verify
      vars:
        cluster_verify_version: "{{ '' if __upgrade_cluster_mode == 'trial' else plan_upgrade_result.road.target }}"
      when: plan_upgrade_result.road.hops | length == 0
  always:
    - name: Release the cluster lock
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:unlock"}
      run_once: true

- name: Roll back a trial
  when: __upgrade_cluster_mode == 'rollback'
  any_errors_fatal: true
  block:
    - name: Roll back the control plane
      ansible.builtin.include_tasks: roll_back.yml

    # Only now, because the API may have been down.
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
  always:
    - name: Release the cluster lock
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:unlock"}
      run_once: true
