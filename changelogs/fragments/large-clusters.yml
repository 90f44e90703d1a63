# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Modules read lists in pages and keep only the fields that they use. On a cluster with 500 nodes and 15,000 pods,
    ``check_cluster`` and ``diagnose_cluster`` no longer need gigabytes on a control plane node.
  - A drain reads its node's pods and their replicas instead of all pods. The prediction of drains takes seconds for
    500 nodes.
  - A plan shows the first three findings about pods and counts the others. Its JSON has all of them.
  - An upgrade, patch or migration no longer waits a minute for a worker that has not been Ready for five minutes.
bugfixes:
  - A server error or an interrupted response of the Kubernetes API no longer ends a run. Requests are repeated for up to
    three seconds if that is safe, and obey ``Retry-After``. Truncated JSON gives an error instead of a traceback.
  - cluster_verify - an error on the list of pods made the check of their addresses pass.
  - check_cluster - one list that fails or is slow makes only its own rows unknown.
  - rotate_ca, restore_etcd - an error while reading the API server's service account keys made their check pass.
  - patch_nodes - if dnf could not list the updates, or the check for a reboot failed, the node counted as up to date.
  - Drains - a pod that was still terminating on a dead node delayed each eviction of its single replacement.
