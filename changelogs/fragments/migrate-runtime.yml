# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - migrate_cluster - moves nodes from Docker Engine or CRI-O to containerd, and changes the cgroup driver from ``cgroupfs`` to ``systemd``.
