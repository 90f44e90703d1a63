# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - create_cluster, migrate_cluster - ``kubeops_extra_service_subnets`` gives a cluster of Kubernetes 1.33 or newer more
    Service addresses, without a drain. ServiceCIDR objects that a cluster already has are kept, and trusted by the
    firewall rules.
