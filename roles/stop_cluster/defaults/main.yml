# SPDX-License-Identifier: GPL-3.0-or-later
---
stop_cluster_power_off: false
stop_cluster_backup: true
stop_cluster_accept_unreachable: false
stop_cluster_grace_period: -1
stop_cluster_storage_namespaces: []
