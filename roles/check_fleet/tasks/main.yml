# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check every cluster
  kubeops.cluster.fleet_check:
    kubeconfigs: "{{ check_fleet_kubeconfigs }}"
    contexts: "{{ check_fleet_contexts }}"
    results: "{{ check_fleet_results }}"
    output_directory: "{{ kubeops_output_directory | default('') }}"
    kubectl: "{{ check_fleet_kubectl }}"
    timeout: "{{ check_fleet_timeout }}"
    certificate_days: "{{ check_fleet_certificate_days }}"
    support_days: "{{ check_fleet_support_days }}"
    # Before ansible-core 2.19, a template turns a mapping with dates into text.
    end_of_life: "{{ check_fleet_end_of_life | to_json }}"
    columns: "{{ check_fleet_columns }}"
    fail_on: "{{ check_fleet_fail_on }}"
    dest: "{{ check_fleet_dest }}"
    report: "{{ check_fleet_report or playbook_report | default('') }}"
    metrics: "{{ check_fleet_metrics }}"
  run_once: true
  register: __check_fleet

- name: Result - name the worst status
  ansible.builtin.debug:
    msg: "The worst status of any cluster is {{ __check_fleet.status }}."
  run_once: true

- name: Fail if a cluster reaches check_fleet_fail_on
  ansible.builtin.assert:
    that: __check_fleet.due | length == 0
    fail_msg: "{{ __check_fleet.msg }}"
    quiet: true
  run_once: true
