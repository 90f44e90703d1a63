# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - upgrade_cluster, patch_nodes - an invalid hook or maintenance window is printed once, not for each host.
