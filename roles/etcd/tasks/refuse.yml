# SPDX-License-Identifier: GPL-3.0-or-later
# A separate file, so that create_cluster can run it before any change. Changes nothing.
---
- name: Refuse to move members that hold data
  ansible.builtin.import_tasks: addresses.yml

# With an empty etcd, the kubelets would stop every pod.
- name: Refuse to replace a lost cluster with an empty one
  kubeops.cluster.role_plan:
    function: etcd/etcd.py:refuse_lost_data
    per_host: {stats: __etcd_data_stats}
  run_once: true
