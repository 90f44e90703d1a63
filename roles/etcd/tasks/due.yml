# SPDX-License-Identifier: GPL-3.0-or-later
# For the plan of renew_certificates.yml. Changes nothing.
---
- name: Check which certificates need renewal
  # Runs cert_issue on the host: etcd/etcd.py:certificates
  kubeops.cluster.node_step: {name: etcd_certificates}
  register: __etcd_due
  check_mode: true
