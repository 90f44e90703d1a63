# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Test the next version on a copy of the cluster's data
  hosts: control_plane
  gather_facts: false
  roles:
    - role: kubeops.cluster.rehearse_upgrade
      kubeops_version: 1.37.4
