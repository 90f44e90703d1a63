# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Change the pod network, subnets, cgroups or container runtime of a running cluster
    version_added: 1.3.0
    description:
      - Compares the inventory with the settings that C(create_cluster) refuses to change. It makes the cluster accept
        both states, then drains, changes, tests and uncordons each node, and removes the old state at the end.
      - Nodes are drained and watched as in the role C(upgrade_cluster). Its variables for pace, drains, hooks, error
        budget and maintenance window also apply here.
      - An interrupted run can be run again. Until the last node, the old values in the inventory lead back.
    author: kubeops.cluster contributors
    options: {}
