# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start the trial on this control plane
  any_errors_fatal: false
  when: not __upgrade_cluster_trial.cause | default('') and inventory_hostname == __upgrade_cluster_host
  block:
    - name: "Start the trial on {{ __upgrade_cluster_host }}"
      ansible.builtin.include_tasks: replace_static_pods.yml
      vars:
        __upgrade_cluster_pods: {state: trial, version: "{{ upgrade_cluster_hop.to }}"}
  rescue:
    - name: Note the failure of the control plane
      kubeops.cluster.role_plan:
        function: upgrade/upgrade.py:last_failure
        inputs: {task: "{{ __upgrade_cluster_failed_task }}"}
      register: __upgrade_cluster_trial_failure

- name: Compare the trial with the error budget
  kubeops.cluster.api_probe:
    state: asked
    budget: "{{ upgrade_cluster_error_budget }}"
    url_budget: "{{ upgrade_cluster_url_budget }}"
  delegate_to: "{{ __rolling_update_run.probe_host }}"
  run_once: true
  register: __upgrade_cluster_trial_budget
  # The next task turns this failure into a rollback.
  failed_when: false

- name: Check whether the trial has failed
  kubeops.cluster.role_plan:
    function: upgrade/upgrade_trial.py:failure
    inputs:
      run: "{{ __rolling_update_run }}"
      budget: "{{ __upgrade_cluster_trial_budget }}"
    per_host: {failures: __upgrade_cluster_trial_failure}
  run_once: true
  register: __upgrade_cluster_trial
