# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Write an inventory from a running cluster
    description:
      - Reads the settings from one control plane node of a kubeadm cluster, created manually or by Kubespray or kubekey.
      - Changes nothing on any machine.
    author: kubeops.cluster contributors
    options:
      adopt_cluster_dest:
        type: str
        default: ""
        description: >-
          New directory on the controller for the inventory. Required. An existing inventory is never overwritten.
      adopt_cluster_source:
        type: str
        choices: [cluster, inventory]
        default: cluster
        description: >-
          C(cluster) reads a running cluster. C(inventory) translates a Kubespray inventory for a new cluster, and
          contacts no host.
