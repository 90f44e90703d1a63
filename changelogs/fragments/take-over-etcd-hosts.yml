# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - take_over_cluster - take over an etcd on workers, on dedicated hosts, or on only some control plane nodes. Its hosts
    become the group ``etcd``.
