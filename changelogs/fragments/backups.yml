# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - Backups - every control plane node takes backups on a timer by default, also on the etcd leader, and ``create_cluster``
    takes the first. Joining and rebuilt nodes get the timer's settings and credentials.
  - Backups - every backup passes a test restore, and has the keys that ``rebuild_cluster`` needs. On a control plane
    node it needs no key. Copy all three of its files (``.db``, ``.json`` and ``.keys``).
breaking_changes:
  - Backups - copies on targets and on the controller are always encrypted with age, and their names end in ``.age``.
    Without ``etcd_backup_recipients``, the cluster gets a key of its own, which the controller saves in
    ``~/.kubeops/backup-keys``, or below ``kubeops_output_directory``. Keep a copy of that file.
  - Backups - in AWX, set ``etcd_backup_recipients``, or ``kubeops_output_directory`` to a mounted directory. Until then,
    ``backup_etcd`` uploads its copy but fails, because only the nodes have the key, and ``create_cluster`` refuses to
    set up uploads. Existing timers keep running.
  - Backups - ``etcd_backup_timer`` defaults to ``present``. To go without, set ``absent`` in the inventory.
  - Backups - a timer keeps each setting until its variable is set. To remove its targets, set ``etcd_backup_targets``
    to an empty list.
  - Backups - on the nodes, the timer removes backups of the class ``manual`` after 90 days, because they may have retired
    keys. To keep them longer, set ``days`` for that class in ``etcd_backup_retention``.
minor_changes:
  - Backups - neither the nodes nor the controller need the binary ``age``, except for SSH keys and plugins.
  - Backups - the timer takes no backup during a restore or a rebuild, or while the cluster is stopped.
