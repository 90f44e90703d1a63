# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    The playbook ``migrate_cluster`` changes a running cluster's pod network (flannel or ``bridge`` to Calico, ``bridge`` to
    flannel), its pod subnet, and the size of the nodes' pod CIDRs. It can stop between nodes, and go back until the last
    one. See ``docs/migrations.md``.
