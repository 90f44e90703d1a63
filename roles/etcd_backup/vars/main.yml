# SPDX-License-Identifier: GPL-3.0-or-later
---
# On disk and writable by every login user; /tmp is often a tmpfs.
__etcd_backup_copies: /var/tmp
# A newer copy may belong to another run that is still transferring it.
__etcd_backup_abandoned: 4h
# Other playbooks override these. They cannot override the public variables if those are extra variables.
__etcd_backup_timer: "{{ etcd_backup_timer }}"
__etcd_backup_retention: "{{ etcd_backup_retention }}"
__etcd_backup_controller_retention: "{{ etcd_backup_controller_retention }}"
__etcd_backup_controller_directory: "{{ etcd_backup_controller_directory }}"
__etcd_backup_program: /usr/local/lib/kubeops/etcd-backup
# create_cluster registers this for joined.yml.
__etcd_backup_inherited: {}
