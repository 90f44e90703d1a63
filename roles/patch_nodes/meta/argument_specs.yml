# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Install packages, the container runtime and reboot, node by node, without a Kubernetes upgrade
    description:
      - Drains and patches each node that has newer packages in its repositories, another container runtime than
        C(kubeops_container_runtime_version), or a pending reboot. Other nodes are left alone.
      - Nodes are drained, restarted and watched as in the role C(upgrade_cluster). Its variables for pace, drains, hooks,
        error budget and maintenance window also apply here.
      - An interrupted run can simply be run again.
    author: kubeops.cluster contributors
    options:
      patch_nodes_only:
        type: raw
        default: []
        description: >-
          What this run does, some of C(packages), C(runtime) and C(reboots), as a list or as text with commas. Empty for
          all of them.
