# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Patch a quarter of the workers at a time
  hosts: control_plane:workers
  gather_facts: false
  vars:
    upgrade_cluster_at_once: 25%
  roles:
    - kubeops.cluster.patch_nodes  # includes kubeops.cluster.rolling_update
