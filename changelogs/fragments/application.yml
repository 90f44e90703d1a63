# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The example ``inventory/application`` goes from bare machines to an application with a replicated PostgreSQL at an
    HTTPS address.
  - install_addons - one run prints the missing checksums of all charts.
  - upgrade_cluster, patch_nodes - the plan warns of an operator's only pod that a PodDisruptionBudget protects.
bugfixes:
  - upgrade_cluster, patch_nodes, remove_node - a drain could evict an operator such as CloudNativePG in the middle of the
    switchover that the cordon had started. Operators now stay until it is complete.
  - create_cluster, upgrade_cluster - without a bundle, nodes pulled kubeadm's default images of etcd and CoreDNS although
    ``kubeops_kubeadm_extra`` named others. That failed with a mirror that lacks them.
  - rotate_ca - pods of operators such as CloudNativePG kept the old CA, and lost their access to the API. They are now
    evicted one at a time. If a PodDisruptionBudget never allows that, the run stops before the new CA signs.
