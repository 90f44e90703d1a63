# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove old copies of replaced files, keys and etcd data
  # Runs old_copies on the host: create/old_copies.py:copies
  kubeops.cluster.node_step:
    name: old_copies
