# SPDX-License-Identifier: GPL-3.0-or-later
# For a restore: a member starts only once it has data.
---
- name: Write settings and unit
  kubeops.cluster.node_step: {function: "etcd/etcd.py:unit_files"}
