# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - migrate_cluster - moves a running cluster from flannel to Cilium, and keeps its pod subnet.
  - migrate_cluster - replaces kube-proxy with Cilium's implementation of Services, one node at a time.
bugfixes:
  - node_prep, preflight - the firewall rules and the port check follow Cilium's ``tunnelPort``.
