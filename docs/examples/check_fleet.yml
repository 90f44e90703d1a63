# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the production clusters, and write a page
  hosts: localhost
  gather_facts: false
  roles:
    - role: kubeops.cluster.check_fleet
      check_fleet_contexts: [prod-*]
      check_fleet_report: fleet.html
      check_fleet_columns:
        Runtime: nodes[].runtime_version
