# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check every certificate, on disk and as it is served
  ansible.builtin.import_tasks: check.yml

- name: Write the metric file
  ansible.builtin.include_tasks: metric.yml
  when: check_certificates_metric_directory is truthy and inventory_hostname not in groups['windows_workers'] | default([])

- name: Print the report
  ansible.builtin.include_tasks: report.yml
  run_once: true
