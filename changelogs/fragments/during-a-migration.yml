# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - plan_upgrade - the plan prints the inventory line and the ``migrate_cluster`` command for cgroup v1, Docker Engine, an
    outdated CRI-O and, in the new warning ``gate.cgroup_driver``, cgroupfs.
bugfixes:
  - upgrade_cluster, patch_nodes - an invalid hook or maintenance window is printed once, not for each host.
