# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start the trial on one control plane at a time
  ansible.builtin.include_tasks: start_trial_on_node.yml
  loop: "{{ plan_upgrade_result.order.control_planes }}"
  loop_control:
    loop_var: __upgrade_cluster_host
  vars:
    upgrade_cluster_group: control_plane

- name: Verify the trial
  any_errors_fatal: false
  when: not __upgrade_cluster_trial.cause
  block:
    - name: Verify the cluster in the trial
      ansible.builtin.include_role:
        name: kubeops.cluster.cluster_verify
      vars:
        # API servers and kubelets have different versions.
        cluster_verify_version: ""
        cluster_verify_depth: "{{ upgrade_cluster_verify_depth }}"
  rescue:
    - name: Record the failed verification
      kubeops.cluster.role_plan:
        function: upgrade/upgrade.py:last_failure
        inputs: {task: "{{ __upgrade_cluster_failed_task }}"}
      register: __upgrade_cluster_trial_failure

- name: Check whether the trial has failed
  kubeops.cluster.role_plan:
    function: upgrade/upgrade_trial.py:failure
    inputs:
      run: "{{ __rolling_update_run }}"
      budget: "{{ __upgrade_cluster_trial_budget }}"
    per_host: {failures: __upgrade_cluster_trial_failure}
  run_once: true
  register: __upgrade_cluster_trial

- name: Roll back the failed trial
  ansible.builtin.include_tasks: roll_back.yml
  when: __upgrade_cluster_trial.cause | length > 0

- name: Result - report the trial
  kubeops.cluster.role_plan:
    function: upgrade/upgrade_trial.py:conclude
    inputs: {trial: "{{ __upgrade_cluster_trial }}"}
  run_once: true
