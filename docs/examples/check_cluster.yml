# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check a cluster every week, and write the result to a file
  hosts: control_plane:workers
  gather_facts: false
  vars:
    kubeops_json: "{{ inventory_dir }}/check.json"
  roles:
    - role: kubeops.cluster.check_cluster
      check_cluster_fail_on: error
