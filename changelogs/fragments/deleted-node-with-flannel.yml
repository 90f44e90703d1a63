# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - With flannel, no pod started on a node whose deleted Node object was registered again. ``create_cluster`` now removes
    the old address from the node's bridge.
  - take_over_cluster - preflight refused the etcd image that the take-over asked for.
