# SPDX-License-Identifier: GPL-3.0-or-later
# Run after certificates have changed, so that metrics and the report do not show the old ones until the next check.
---
- name: Check every certificate, on disk and as it is served
  ansible.builtin.import_tasks: check.yml

- name: Write the metric file
  ansible.builtin.include_tasks: metric.yml
  when: check_certificates_metric_directory is truthy

- name: Collect the results of all hosts, for kubeops_report
  kubeops.cluster.role_plan:
    function: certificates/certificates.py:checked
    per_host:
      results: __check_certificates_result
  run_once: true
