# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - node_drain - a drain ends when the pods that it began with are gone. Replacements that tolerate the cordon, as those
    of tigera-operator do, are named in a warning and in ``returned``. They were evicted again until the timeout.
  - adopt_cluster, create_cluster - keep the cluster's own ``resolvConf``, kube-proxy's ``clusterCIDR``, an external
    etcd's ``httpEndpoints``, the API server's shutdown flags, and kubelet settings that differ from what kubeadm derives.
    ``adopt_cluster`` names every stored field that it cannot keep.
  - adopt_cluster - does not write a component's flags or volumes if its manifest has manual ones. These variables undid
    the manual changes, even with ``kubeops_manual_settings=keep``, which now warns of a variable that does so.
  - preflight - if a cluster-wide variable differs only in each host's address or name, the fix says what to write instead.
minor_changes:
  - preflight - the rule ``variables.one_node`` refuses a shared setting with one node's address or name if other nodes
    would fail with it, such as ``bind-address``. It warns of the others, such as ``advertise-address``.
