# SPDX-License-Identifier: GPL-3.0-or-later
# For the plan of renew_certificates.yml. Changes nothing.
---
- name: Check which certificates need renewal
  kubeops.cluster.cert_issue:
    authority: "{{ __etcd_options.authority }}"
    certificates: "{{ __etcd_options.certificates }}"
    valid_for: "{{ __etcd_options.valid_for }}"
    renew_before: "{{ __etcd_options.renew_before }}"
  vars:
    __etcd_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:certificates') }}"
  register: __etcd_due
  check_mode: true
