# SPDX-License-Identifier: GPL-3.0-or-later
---
__rebuild_cluster_directory: /var/lib/kubeops/etcd-restore
