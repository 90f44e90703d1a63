# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Move the nodes to the inventory's new pod subnet, at night
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - role: kubeops.cluster.migrate_cluster
      upgrade_cluster_not_before: "22:00"
      upgrade_cluster_not_after: "05:00"
