# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - migrate_cluster - changes nodes with ``kubeops_cgroup_version`` set to 2 from cgroup v1 to v2, with GRUB and a
    reboot. Preflight refuses a node that has another version than this variable.
