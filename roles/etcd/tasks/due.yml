# SPDX-License-Identifier: GPL-3.0-or-later
# For the plan of renew_certificates.yml. Changes nothing.
---
- name: Check which certificates need renewal
  kubeops.cluster.node_step: {function: "etcd/etcd.py:certificates"}
  register: __etcd_due
  check_mode: true
