# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start a cluster after a stop or a power cut
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - role: kubeops.cluster.start_cluster
      start_cluster_timeout: 1200
