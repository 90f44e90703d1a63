# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - create_cluster - ``kubeops_dns_upstreams``, ``kubeops_dns_stub_zones`` and ``kubeops_dns_hosts`` configure CoreDNS,
    and ``kubeops_dns_cache`` runs a DNS cache on each node.
