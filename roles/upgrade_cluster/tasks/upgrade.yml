# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Upgrade, and measure API availability
  any_errors_fatal: true
  block:
    - name: Start measuring API availability
      kubeops.cluster.api_probe:
        state: started
        server: "{{ upgrade_cluster_endpoint }}"
        hours: 72
      delegate_to: "{{ __upgrade_cluster_run.probe_host }}"
      run_once: true

    - name: Upgrade one minor version after the other
      ansible.builtin.include_tasks:
        file: "{{ 'trial' if __upgrade_cluster_mode == 'trial' else 'hop' }}.yml"
      loop: "{{ __upgrade_cluster_run.stops }}"
      loop_control:
        loop_var: __upgrade_cluster_stop
        index_var: __upgrade_cluster_index

    - name: Check that the target was reached
      kubeops.cluster.role_plan: {role: upgrade_cluster_target}
      run_once: true

    - name: Stop if too many requests failed
      ansible.builtin.include_tasks: budget.yml
  always:
    - name: Report API availability
      ansible.builtin.include_tasks: report.yml
