# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Download the snapshot, unless it is on the controller
  # Decides on the controller: etcd/etcd_fetch.py:fetch
  kubeops.cluster.role_plan: {role: etcd_fetch}
  register: etcd_fetch_result
  run_once: true
