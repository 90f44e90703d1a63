# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - plan_upgrade - the plan prints the inventory line and the ``migrate_cluster`` command for cgroup v1, Docker Engine, an
    outdated CRI-O and, in the new warning ``gate.cgroup_driver``, cgroupfs.
  - While a migration is unfinished, checks and the diagnosis name it instead of reporting drift. Backups, certificate
    renewal, repairs, recovery, stop, start and the removal of nodes work; other changes and adoption are refused.
  - node_facts - the new section ``migration`` has what an unfinished migration has stored on the node.
  - restore_etcd, rebuild_cluster - a snapshot with another pod network or pod subnet than the machines, or from the middle
    of such a migration, is refused before any change. A restore keeps a newer cgroup driver and runtime socket.
bugfixes:
  - upgrade_cluster, patch_nodes - an invalid hook or maintenance window is printed once, not for each host.
