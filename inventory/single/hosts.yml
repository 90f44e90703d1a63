# SPDX-License-Identifier: GPL-3.0-or-later
# A single-node cluster. The control plane taint is removed, so that workloads can run.
---
all:
  vars:
    ansible_user: root
    kubeops_version: 1.37.4
    kubeops_load_balancer: none
  children:
    control_plane:
      hosts:
        cp1:
          ansible_host: 192.0.2.11
          kubeops_node_taints: []
