# SPDX-License-Identifier: GPL-3.0-or-later
---
# In a block with `always`, ansible-core 2.16 lets other hosts go on after any_errors_fatal; a failed run_once stops all.
- name: Continue only if every host succeeded
  kubeops.cluster.role_plan: {function: "etcd/etcd_restore.py:refuse_partial"}
  run_once: true
