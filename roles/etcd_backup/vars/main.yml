# SPDX-License-Identifier: GPL-3.0-or-later
---
# On disk and writable by every login user; /tmp is often a tmpfs.
__etcd_backup_copies: /var/tmp
# A newer copy may belong to another run that is still transferring it.
__etcd_backup_abandoned: 4h
# etcd_rescue overrides this. It cannot override the public variable if that is an extra variable.
__etcd_backup_destination: "{{ etcd_backup_controller_directory }}"
__etcd_backup_program: /usr/local/lib/kubeops/etcd-backup
