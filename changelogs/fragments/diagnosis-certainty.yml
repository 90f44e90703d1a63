# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - diagnose_cluster - the rule ``api.etcd_cluster_id`` finds an etcd member with another cluster's data
    (``cluster ID mismatch``), and prints the command that replaces it.
  - diagnose_cluster - if ``repair_cluster`` did not cure a difference, the next diagnosis says so and prints what to
    inspect, for an hour or until the file changes or the node reboots.
bugfixes:
  - diagnose_cluster - symptoms, and effects of other findings, are no longer ``certain``. Old errors of running
    containers and of a working haproxy are no longer evidence.
  - diagnose_cluster - does not wait for a host that has just booted if waiting cannot end the cause, and repeats a
    probe that has failed in an otherwise working cluster.
  - rescue_etcd - if voters disagree (``etcd_content``), the fix is to replace the wrong one, and no longer a restore.
  - repair_cluster - restores an edited scheduler or controller manager manifest on the only control plane node.
  - rescue_etcd - replacing a stacked member no longer idles for minutes. Before a kubelet restarts on a node whose etcd
    is down, the API server that would keep it waiting is stopped.
