# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Download the snapshot, unless it is on the controller
  kubeops.cluster.role_plan: {function: "etcd/etcd_fetch.py:fetch"}
  register: etcd_fetch_result
  run_once: true
