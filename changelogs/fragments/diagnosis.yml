# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    diagnose_cluster and repair_cluster start two test pods on each node for some seconds, and call other pods, a new
    Service, DNS and the API from them. ``cluster_verify_depth=quick`` turns this off. If the test cannot run, the
    result has the finding ``unhealthy.not_tested`` instead of "Nothing wrong was found".
minor_changes:
  - >-
    start_cluster and restores end with the same test with pods, and fail if it fails. If it cannot run, they say so.
    ``create_cluster``, ``add_nodes`` and upgrades use it for their verification.
  - >-
    check_cluster - runs the test with pods with ``cluster_verify_depth=full``, and if the pod network differs from the
    inventory. Otherwise it says that the paths between nodes were not tested.
  - >-
    diagnose_cluster - the rule ``api.etcd_cluster_id`` finds an etcd member with another cluster's data (``cluster ID
    mismatch``), and prints the command that replaces it.
  - >-
    diagnose_cluster - if ``repair_cluster`` did not cure a difference, the next diagnosis says so and prints what to
    inspect, for an hour or until the file changes or the node reboots.
  - >-
    diagnose_cluster - compares the live state of nodes with what it should be and with healthy nodes, and prints a
    command that corrects it. This covers addresses, interfaces, MTUs, routes, neighbor entries, sysctls, netfilter
    rules, mounts, space and inodes, the host name, ``/etc/hosts``, stopped or frozen processes, and limits of services.
  - >-
    diagnose_cluster - reports a system DaemonSet or Deployment that lacks pods, with the policy, quota, selector or
    taint that causes it.
  - >-
    diagnose_cluster - if the pod network fails, names the objects of its manifest that are missing or differ from the
    inventory. ``repair_cluster`` restores them, and restarts the agents.
bugfixes:
  - >-
    add_nodes - with the pod network ``bridge``, it opened new nodes for pods that the other nodes could not reach. It
    now adds the routes on those nodes. While a Ready node lacks them, for example because of ``--limit``, new nodes
    keep the taint ``kubeops.io/unverified``.
  - >-
    diagnose_cluster - symptoms, and effects of other findings, are no longer ``certain``. Old errors of running
    containers and of a working haproxy are no longer evidence.
  - >-
    diagnose_cluster - does not wait for a host that has just booted if waiting cannot end the cause, and repeats a
    probe that has failed in an otherwise working cluster.
  - >-
    rescue_etcd - if voters disagree (``etcd_content``), the fix is to replace the wrong one, and no longer a restore.
  - >-
    repair_cluster - restores an edited scheduler or controller manager manifest on the only control plane node.
  - >-
    rescue_etcd - replacing a stacked member no longer idles for minutes. Before a kubelet restarts on a node whose etcd
    is down, the API server that would keep it waiting is stopped.
