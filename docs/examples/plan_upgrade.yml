# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show what an upgrade would do
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - role: kubeops.cluster.plan_upgrade
      kubeops_version: 1.37.4
