# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - Approvals - with approvers, ``backup_etcd`` neither changes nor removes an installed timer, and keeps at least the
    backups that the timer keeps. Use ``create_cluster`` with a signed plan for such changes.
  - Approvals - ``create_cluster`` needs a signature to change or remove the renewal timer, and to remove old copies that
    are less than 90 days old.
  - Backups - on a target, ``days`` also applies to the directory of a node that has uploaded nothing for a week. Move
    what you want to keep to another directory.
  - Backups - the snapshot that a rescue leaves in its default directory on the controller expires after ``old_copies_days``.
  - Backups - in AWX, a new cluster with external etcd needs ``etcd_backup_recipients``, or ``kubeops_output_directory``
    on a mount.
bugfixes:
  - Backups - a snapshot that is not enough for a rebuild never displaces one that is, also in ``etcd_snapshot`` and
    ``etcd_ship``.
  - Backups - without ``etcd_backup_retention``, ``backup_etcd`` keeps as many backups as the timer.
