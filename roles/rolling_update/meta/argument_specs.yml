# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Drain, change and uncordon nodes batch by batch (internal)
    version_added: 2.0.0
    description:
      - The roles C(upgrade_cluster), C(patch_nodes) and C(migrate_cluster) include it. Use one of them.
      - It holds the cluster lock, measures the API, keeps the pace and the maintenance window, runs the hooks, and
        verifies the cluster. Its settings are the variables of C(upgrade_cluster).
    author: kubeops.cluster contributors
    options: {}
