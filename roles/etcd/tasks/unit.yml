# SPDX-License-Identifier: GPL-3.0-or-later
# For a restore: a member starts only once it has data.
---
- name: Write settings and unit
  # Runs managed_files on the host: etcd/etcd.py:unit_files
  kubeops.cluster.node_step: {name: etcd_unit}
