# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - Snapshots that are downloaded from a backup target are removed when the run ends. To keep one, set
    ``etcd_fetch_directory``. A cluster's old downloads in ``~/.cache/kubeops/snapshots`` are removed by its next
    download or upgrade.
  - "``reset_cluster`` refuses to run if its final backup is incomplete, or if that backup or its only key would be lost
    with the job's container. In AWX, set ``kubeops_output_directory`` to a mounted directory."
  - "``check_cluster`` warns, and so fails by default, if no backup could rebuild the cluster, or if a backup timer is
    missing, stopped or failing. Run ``create_cluster`` once. In production, it also wants an off-site backup."
  - "``upgrade_cluster_name`` was removed. Backups are named after ``etcd_backup_cluster_name``."
minor_changes:
  - Upgrades, migrations, rescues, take-overs, stops and resets take the same complete backup as ``backup_etcd``, and
    obey its encryption and targets.
  - "``upgrade_cluster`` ends with a backup, and updates ``control_plane_kubeconfig_dest``."
  - "``reset_cluster`` prints the command that rebuilds the cluster from its final backup."
bugfixes:
  - "``rebuild_cluster`` refused the final snapshot of ``reset_cluster``, because it had no keys."
  - "``remove_node``, ``replace_control_plane`` and ``reset_node`` could delete the only backups."
  - "``check_cluster`` reported ``ok`` for *Rebuild from backup* when a rebuild was impossible."
