# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Take one API server out of all local load balancers
  hosts: cp1
  gather_facts: false
  tasks:
    - name: Begin the maintenance
      kubeops.cluster.node_step:
        function: nodes/remove_node.py:begin
        inputs:
          turn: {node: cp1, stopped: false, balanced: true, balancers: []}
