# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that the newest backup can rebuild the control plane on these hosts
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - role: kubeops.cluster.rebuild_cluster
      rebuild_cluster_snapshot: newest
      rebuild_cluster_identity_file: ~/keys/production.age
