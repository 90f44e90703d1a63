# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop a cluster for planned power work
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - role: kubeops.cluster.stop_cluster
      kubeops_confirm: production
      stop_cluster_storage_namespaces: [nfs]
