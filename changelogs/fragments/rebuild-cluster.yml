# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - etcd_backup - with ``etcd_backup_recipients``, every backup also holds the cluster's keys, encrypted with age.
  - rebuild_cluster - new playbook that rebuilds a lost control plane on empty machines from a backup, while the
    workers' pods keep running.
