# SPDX-License-Identifier: GPL-3.0-or-later
---
# A failure on one node stops the rollout.
- name: Restart the runtime
  # Runs runtime_restart on the host, in maintenance if necessary: create/container_runtime.py:restart
  kubeops.cluster.node_step:
    name: container_runtime_restart
  when: inventory_hostname in __container_runtime_batch
  any_errors_fatal: true
