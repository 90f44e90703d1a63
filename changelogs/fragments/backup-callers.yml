# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - Snapshots that are downloaded from a backup target are removed when the run ends. To keep one, set
    ``etcd_fetch_directory``. A cluster's old downloads in ``~/.cache/kubeops/snapshots`` are removed by its next
    download or upgrade.
