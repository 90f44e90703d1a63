# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - upgrade_cluster, patch_nodes and rotate_ca also measure the API through the Service ``kubernetes``. Failures there
    are reported, and do not stop a run.
  - upgrade_cluster and patch_nodes watch the applications in ``upgrade_cluster_urls``, and start no further node once
    one exceeds ``upgrade_cluster_url_budget``.
  - With ``upgrade_cluster_at_once=auto``, a batch of workers stays within one zone, and is as large as
    PodDisruptionBudgets and free capacity allow. The plan shows the batches.
