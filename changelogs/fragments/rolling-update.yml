# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - upgrade_cluster, patch_nodes, migrate_cluster - with 20 workers or more, one canary goes first, and then batches of
    up to a tenth of the workers, as far as budgets and capacity allow. To go on one at a time, set
    ``upgrade_cluster_at_once`` to 1.
minor_changes:
  - upgrade_cluster, patch_nodes - a run goes on without workers that have not been Ready for five minutes, and does not
    connect to them. A later run catches them up. A migration that has begun goes on without unreachable ones.
  - upgrade_cluster, patch_nodes, migrate_cluster - a run prints its progress and the time left. Hosts outside a batch
    no longer cost the controller time.
  - upgrade_cluster - the module ``version_skew`` checks all kubelets before each minor version.
bugfixes:
  - upgrade_cluster - with ``upgrade_cluster_at_once=auto``, a batch could contain all replicas of a workload.
  - patch_nodes, migrate_cluster - the estimate of a saved plan ignored the batches.
