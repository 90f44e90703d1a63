# SPDX-License-Identifier: GPL-3.0-or-later
# Runs on the nodes, after the role has run on the load balancers.
---
- name: Verify that the node can connect to the virtual address
  kubeops.cluster.node_step:
    function: create/virtual_address.py:connection
