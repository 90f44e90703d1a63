# SPDX-License-Identifier: GPL-3.0-or-later
# A separate file, so that create_cluster can run it before any change.
---
- name: Validate the backup settings
  kubeops.cluster.role_plan: {function: "etcd/etcd_backup.py:refuse"}
