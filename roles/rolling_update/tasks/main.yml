# SPDX-License-Identifier: GPL-3.0-or-later
#
# The frame of upgrade_cluster, patch_nodes and migrate_cluster. Each file is included by the one that is indented less.
# A name in <> is a stage: a task file of the operation's role, which runs if __rolling_update_stages lists it.
#
#   begin.yml                  refuse unusable settings, and take the cluster lock
#   plan.yml                   <find_unfinished>, finish those nodes, <plan>, and refuse what is unsafe
#   step.yml                   once, or for each minor version:
#     <prepare>                  on all nodes, without changing what runs
#     <prepare_cluster>          also in a run without a step
#     snapshot_etcd.yml
#     <begin>
#     turns.yml                  each of __rolling_update_static_pods on each control plane node, then their kubelets
#     group.yml                  for each group of workers: turns.yml
#       batch.yml                  for each turn, only on its hosts:
#         check_health.yml           leave out dead workers, and stop if too many nodes are broken or a webhook is down
#         node.yml                   drain, <change_node>, reboot.yml, restart the kubelet, <test_node>, uncordon
#         check_error_budget.yml     stop if too many requests to the API or to an application failed
#     <finish>, verify the cluster, <clean_up>
#   trial.yml                  instead of step.yml: <prepare_trial>, snapshot_etcd.yml, <start_trial>
---
- name: Begin
  ansible.builtin.import_tasks: begin.yml

- name: Leave out workers that are down
  ansible.builtin.include_role: {name: kubeops.cluster.plan_upgrade, tasks_from: skip_down}

- name: Read settings that the inventory does not have
  ansible.builtin.include_role:
    name: kubeops.cluster.preflight
    tasks_from: live_settings

- name: Plan
  ansible.builtin.include_tasks: plan.yml

- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: "{{ __rolling_update_operation }}"
    upgrade: "{{ plan_upgrade_result }}"
  run_once: true

# A refusal has ended the run by now. With nothing to do, or with gate.observed skipped, hosts may be absent.
- name: Choose the hosts that take part
  kubeops.cluster.role_plan:
    function: upgrade/upgrade.py:participants
    inputs:
      seen: "{{ __plan_upgrade_seen }}"
      down: "{{ __plan_upgrade_down.hosts }}"
  run_once: true
  register: __rolling_update_run

- name: Skip hosts that have not joined
  ansible.builtin.meta: end_host
  when: inventory_hostname in __rolling_update_run.unjoined_hosts

- name: Clean up after earlier runs, then change the nodes
  block:
    - name: Return API servers that an interrupted run left out of the load balancers
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:resume"}
      run_once: true

    # The reason is stored in the Node, and is the same for all operations, so that each finds what another has left.
    - name: Uncordon nodes that an interrupted run left cordoned
      kubeops.cluster.node_drain:
        batches: ["{{ __rolling_update_run.hosts | list }}"]
        reason: upgrade_cluster
        state: schedulable
        pod_network: "{{ 'test_node' not in __rolling_update_stages }}"
        report_offline: true
        wait_timeout: "{{ upgrade_cluster_wait_timeout }}"
      run_once: true
      register: __rolling_update_uncordoned

    - name: Count nodes that stay cordoned as failed
      kubeops.cluster.role_plan:
        function: upgrade/offline_nodes.py:tolerate
        inputs:
          run: "{{ __rolling_update_run }}"
          uncordoned: "{{ __rolling_update_uncordoned }}"
          trial: "{{ __rolling_update_trial | bool }}"
      run_once: true
      register: __rolling_update_offline

    - name: Go on without such workers, unless the plan changes them
      ansible.builtin.fail:
        msg: "{{ __rolling_update_offline.left_out[inventory_hostname] }}"
      any_errors_fatal: false
      when: inventory_hostname in __rolling_update_offline.left_out | default({})

    - name: Stop the measurement of an interrupted run
      kubeops.cluster.api_probe:
        state: stopped
      when: inventory_hostname in groups['control_plane']

    # After the clean-up, because the application may need a node that was left cordoned.
    - name: Refuse if an application is not responding
      kubeops.cluster.api_probe:
        state: responding
        urls: "{{ upgrade_cluster_urls }}"
      delegate_to: "{{ __rolling_update_run.probe_host }}"
      run_once: true
      when: upgrade_cluster_urls is truthy and __rolling_update_run.stops | length > 0

    - name: Prepare the cluster if there is no step
      ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: prepare_cluster}
      when: __rolling_update_run.stops | length == 0 and 'prepare_cluster' in __rolling_update_stages

    - name: Change the nodes, and measure API availability
      when: __rolling_update_run.stops | length > 0
      any_errors_fatal: true
      block:
        - name: Start measuring API availability
          kubeops.cluster.api_probe:
            state: started
            server: "{{ kubeops_endpoint | default('', true) }}"
            urls: "{{ upgrade_cluster_urls or [] }}"
            hours: 72
          delegate_to: "{{ __rolling_update_run.probe_host }}"
          run_once: true

        - name: Take the steps of the plan
          ansible.builtin.include_tasks: "{{ 'trial.yml' if __rolling_update_trial else 'step.yml' }}"
          loop: "{{ __rolling_update_run.stops }}"
          loop_control:
            loop_var: __rolling_update_stop
            index_var: __rolling_update_index

        - name: Check that the target was reached
          kubeops.cluster.role_plan: {function: "upgrade/upgrade.py:refuse_short"}
          run_once: true

        - name: Stop if too many requests failed
          ansible.builtin.import_tasks: check_error_budget.yml
      always:
        - name: Report what clients saw
          ansible.builtin.import_tasks: report_availability.yml

    - name: Update the image of the DNS cache, if workers that were down have been removed
      kubeops.cluster.node_step: {function: "create/dns.py:only_cache"}
      run_once: true
      when: __rolling_update_operation == 'upgrade_cluster' and not (__rolling_update_run.stops or __rolling_update_run.down)

    # An earlier run may have ended after its last node, before it verified the cluster.
    - name: Verify the cluster if nothing is left to do
      ansible.builtin.include_role:
        name: kubeops.cluster.cluster_verify
      vars:
        cluster_verify_version: "{{ '' if __rolling_update_trial else plan_upgrade_result.road.target }}"
      when: plan_upgrade_result.road.hops | length == 0

    - name: Note the result
      ansible.builtin.set_fact:
        __rolling_update_result: >-
          {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade.py:outcome',
                    done=__rolling_update_done | default({}), migration=__migrate_cluster_outcome | default({})).result }}
      run_once: true
  always:
    - name: Release the cluster lock
      kubeops.cluster.node_step:
        function: nodes/maintenance.py:unlock
        options: {result: "{{ __rolling_update_result }}"}
      run_once: true
