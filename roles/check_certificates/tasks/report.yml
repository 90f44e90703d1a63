# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect the results of all hosts
  kubeops.cluster.role_plan:
    function: certificates/certificates.py:checked
    per_host:
      results: __check_certificates_result
  register: __check_certificates_all

- name: Keep the report for tasks that follow
  ansible.builtin.set_fact:
    check_certificates_report: "{{ __check_certificates_all.report }}"

- name: Result - show the certificates, sorted by expiry
  ansible.builtin.debug:
    msg: "{{ __check_certificates_all.lines if check_certificates_format == 'table' else __check_certificates_all.data }}"

- name: Fail if a certificate reaches check_certificates_fail_on
  ansible.builtin.assert:
    that: check_certificates_report.due | length == 0
    fail_msg: "{{ __check_certificates_all.failure }}"
    quiet: true
