# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    migrate_cluster - refuses to drop flannel's encryption, its choice of another network, or the settings of a Calico IP
    pool. To accept the loss, add the rule that the plan names to ``plan_upgrade_skip``, with a reason.
bugfixes:
  - migrate_cluster - the plan names every setting of flannel that is not carried over.
  - migrate_cluster - the plan refuses another pod subnet if no Calico IP pool in the old one gives out addresses.
  - migrate_cluster - every runc handler of containerd gets the new cgroup driver, such as ``nvidia``.
  - plan_upgrade - the kubelet's flags are read as systemd reads them, so quoted feature gates are checked too.
  - plan_upgrade - one printed command disables all broken apt sources.
  - node_prep - the NVIDIA device plugin gives way to plugins with other images, such as HAMi's.
