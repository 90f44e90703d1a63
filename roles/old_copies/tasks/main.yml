# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove old copies of replaced files, keys and etcd data
  kubeops.cluster.node_step:
    function: create/old_copies.py:copies
