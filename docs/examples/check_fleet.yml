# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the production clusters, and write the result as JSON
  hosts: localhost
  gather_facts: false
  roles:
    - role: kubeops.cluster.check_fleet
      check_fleet_contexts: [prod-*]
      kubeops_json: fleet.json
      check_fleet_columns:
        Runtime: nodes[].runtime_version
