# SPDX-License-Identifier: GPL-3.0-or-later
# Runs on the nodes, after the role has run on the load balancers.
---
- name: Verify that the node can connect to the virtual address
  # Runs reachability on the host: create/virtual_address.py:connection
  kubeops.cluster.node_step:
    name: virtual_address_connection
