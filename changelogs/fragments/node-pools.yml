# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    ``kubeops_node_kubelet_config`` sets kubelet fields for a group or host. Upgrades keep them, and ``adopt_cluster``
    reads them from the kubelets.
  - >-
    create_cluster - changes CPU and memory manager settings with ``kubeops_kubelet_drain``, which drains one node at a
    time. Without it, and in an upgrade, such a change is refused.
  - >-
    create_cluster - the node's kubelet and stacked etcd validate changed settings before anything is restarted, and
    ``--check --diff`` shows the effect of new kubeadm patches.
  - preflight - warns about cluster-wide role variables, such as ``cni_plugin``, that differ between hosts.
