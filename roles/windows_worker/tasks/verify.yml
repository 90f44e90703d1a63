# SPDX-License-Identifier: GPL-3.0-or-later
# For the playbook verify_windows. The report is most useful when something is broken, so errors go into it.
---
- name: Gather node facts
  kubeops.cluster.node_facts:
  register: __windows_worker_facts
  ignore_unreachable: true
  # The report names the error.
  failed_when: false
  when: inventory_hostname in groups['windows_workers'] | default([])

- name: Run a test pod on each Windows node
  kubeops.cluster.node_step: {function: "windows/windows_verify.py:workload"}
  register: __windows_worker_checks
  run_once: true
  # The report names the error.
  failed_when: false

- name: Result - write the report
  kubeops.cluster.role_plan:
    function: windows/windows_verify.py:make_report
    inputs:
      tested: "{{ __windows_worker_checks }}"
    per_host:
      gathered: __windows_worker_facts
  register: __windows_worker_report
  run_once: true

- name: Fail if a check failed
  ansible.builtin.fail:
    msg: "{{ __windows_worker_report.failure }}"
  run_once: true
  when: __windows_worker_report.failure | length > 0
