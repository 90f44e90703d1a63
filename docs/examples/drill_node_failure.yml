# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Simulate a failure of worker w1
  hosts: control_plane:w1
  gather_facts: false
  vars:
    node: w1
  roles:
    - role: kubeops.cluster.drill_node_failure
      kubeops_confirm: test
