# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - Control plane nodes that joined later got no backup timer, so backups stopped once all original nodes were replaced.
    If another control plane node has the timer, ``add_nodes``, ``replace_control_plane`` and ``create_cluster`` now
    install it when the inventory has ``etcd_backup_timer`` set to ``present``, and otherwise print the command. With
    external etcd, the same applies to the service ``kubeops-etcd-keys``. For nodes that have already joined, run
    ``backup_etcd`` with ``etcd_backup_timer=present``.
